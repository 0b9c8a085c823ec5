/** The commands that run a script or a function. Each takes `numkeys`, that many keys, and further arguments. */
import { defineScriptCall } from './script-call-command.js';

export const evalScript = defineScriptCall({
  id: 1020,
  name: 'eval',
  since: '2.6.0',
  summary: 'Runs a Lua script atomically, and caches it. The script may use any keys, declared or not.',
  callsBy: 'source',
  isReadOnly: false,
});

export const evalsha = defineScriptCall({
  id: 1021,
  name: 'evalsha',
  since: '2.6.0',
  summary: 'Runs a script that any gateway has cached, by its SHA1.',
  callsBy: 'sha',
  isReadOnly: false,
});

export const evalRo = defineScriptCall({
  id: 1022,
  name: 'eval_ro',
  since: '7.0.0',
  summary: 'Runs a Lua script that may not write.',
  callsBy: 'source',
  isReadOnly: true,
});

export const evalshaRo = defineScriptCall({
  id: 1023,
  name: 'evalsha_ro',
  since: '7.0.0',
  summary: 'Runs a cached script that may not write, by its SHA1.',
  callsBy: 'sha',
  isReadOnly: true,
});

export const fcall = defineScriptCall({
  id: 1024,
  name: 'fcall',
  since: '7.0.0',
  summary: 'Runs a function atomically.',
  callsBy: 'function',
  isReadOnly: false,
});

export const fcallRo = defineScriptCall({
  id: 1025,
  name: 'fcall_ro',
  since: '7.0.0',
  summary: 'Runs a function that has the flag no-writes.',
  callsBy: 'function',
  isReadOnly: true,
});
