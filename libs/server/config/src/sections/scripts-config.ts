import { BytesSetting, IntegerSetting } from '../schema/setting-types.js';

/** The limits of scripts, apart from their time and the size of their changes, which are those of a transaction. */
export class ScriptsConfig {
  @IntegerSetting({
    doc: 'Work that one script may do before it is stopped and its changes are discarded. A simple Lua instruction is about one step, and a command 450 or more. 0 limits a script only by time.',
    min: 0,
    max: 2_000_000_000,
  })
  maxSteps = 0;

  @BytesSetting({
    doc: 'Memory that one script may use before it is stopped and its changes are discarded.',
    min: 1 << 20,
    max: 1 << 30,
  })
  maxMemory = 64 << 20;

  @BytesSetting({
    doc: 'Memory for compiled scripts and libraries in each process. Evicted code is compiled again at its next use.',
    min: 1 << 20,
    max: 1 << 30,
  })
  compiledCacheSize = 32 << 20;

  @IntegerSetting({
    doc: 'Scripts whose source a gateway keeps for EVALSHA. A script that every gateway has evicted gives NOSCRIPT.',
    min: 16,
    max: 1_000_000,
  })
  maxCachedScripts = 10_000;

  @BytesSetting({
    doc: 'Total size of the scripts whose source a gateway keeps for EVALSHA.',
    min: 1 << 20,
    max: 1 << 30,
  })
  maxCachedBytes = 64 << 20;
}
