import { ManualTime } from '#libs/testing/test-ports';
import { DeadlineExtensions, QuietTimers } from './index.js';

function start() {
  const time = new ManualTime();
  const host = { hasWork: false, traffic: { messagesIn: 0, messagesOut: 0 }, lateMs: 0, stalls: 0 };
  const timers = new QuietTimers({ timers: time, clock: time, data: host }, () => host.hasWork);
  const extensions = new DeadlineExtensions();
  let counts = [0, 0];
  let lastMs = time.monotonicMs();
  const tick = (nowMs, intervalMs) => {
    counts[0]++;
    host.lateMs += Math.abs(nowMs - lastMs - intervalMs);
    host.stalls += Number(extensions.extensionMs(nowMs) > 0);
    extensions.onTick((lastMs = nowMs), timers.isQuiet);
  };
  timers.start({ intervalMs: 50, run: tick }, { intervalMs: 1_000, run: () => counts[1]++ });
  const run = (ms) => {
    counts = [0, 0];
    time.advance(ms);
    return counts;
  };
  return { host, timers, run };
}

it('slows only the short tasks after two seconds without work, and takes no quiet tick for a stall', () => {
  const { host, timers, run } = start();
  expect(run(1_990)[0]).toBe(39);
  run(10);
  expect(run(10_230)).toEqual([20, 10]);
  timers.wake();
  expect(run(1_000)).toEqual([20, 1]);
  expect(host).toMatchObject({ lateMs: 0, stalls: 0 });
  timers.stop();
  timers.wake();
  expect(run(5_000)).toEqual([0, 0]);
});

it.each([
  ['work', (host) => (host.hasWork = true)],
  ['a message', (host) => host.traffic.messagesIn++],
])('returns to the short interval at the first tick after %s', (_, cause) => {
  const { host, run } = start();
  run(5_000);
  cause(host);
  expect(run(1_500)[0]).toBe(21);
});
