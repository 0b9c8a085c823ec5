import { onStopSignal } from './stop-signals.js';

it.each([
  [true, ['SIGHUP']],
  [false, []],
])('handles SIGHUP, and reports it only if a hangup stops the command: %s', (stopsOnHangup, expected) => {
  const seen: string[] = [];
  const remove = onStopSignal((signal) => seen.push(signal), stopsOnHangup);
  process.listeners('SIGHUP').at(-1)('SIGHUP');
  remove();
  expect(seen).toEqual(expected);
});
