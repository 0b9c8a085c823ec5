import { performance } from 'node:perf_hooks';
import { mock } from 'node:test';
import { CoalescedTimers } from './coalesced-timers.js';
import { SystemTimers } from './system-timers.js';

afterEach(() => mock.restoreAll());

it('runs each task at its interval from one timer, without catching up, and ends the timer with the last task', () => {
  let nowMs = 0;
  const cancel = mock.fn();
  mock.method(performance, 'now', () => nowMs);
  const every = mock.method(SystemTimers.prototype, 'every', () => ({ cancel })).mock;
  const timers = new CoalescedTimers();
  const runs = { 25: [], 50: [] };
  const handles = [25, 50].map((ms) => timers.every(ms, () => runs[ms].push(nowMs)));
  for (nowMs of [26, 49, 75, 900, 925]) every.calls[0].arguments[1]();
  expect(runs).toEqual({ 25: [26, 49, 75, 900, 925], 50: [49, 900] });
  handles[0].cancel();
  expect(cancel.mock.callCount()).toBe(every.callCount() - 1);
  handles[1].cancel();
  expect(cancel.mock.callCount()).toBe(every.callCount());
  for (const ms of [30, 100]) timers.every(ms, () => undefined);
  expect(every.calls.map((call) => call.arguments[0])).toEqual([25, 50, 30, 100]);
});

it('uses the idle intervals only while the event loop has little work', () => {
  let nowMs = 0;
  mock.method(performance, 'now', () => nowMs);
  mock.method(performance, 'eventLoopUtilization', () => ({ utilization: nowMs < 50 || nowMs > 300 ? 0.5 : 0.02 }));
  const every = mock.method(SystemTimers.prototype, 'every', () => ({ cancel: () => undefined })).mock;
  const timers = new CoalescedTimers();
  const runs = { sweep: [], tick: [] };
  timers.every(25, () => runs.sweep.push(nowMs), 200);
  timers.every(100, () => runs.tick.push(nowMs));
  while (nowMs < 400) {
    const [beatMs, beat] = every.calls.at(-1).arguments;
    nowMs += beatMs;
    beat();
  }
  expect(runs).toEqual({ sweep: [25, 50, 250, 350, 375, 400], tick: [50, 150, 250, 350] });
  expect(every.calls.map((call) => call.arguments[0])).toEqual([25, 100, 25]);
});

it('does not delay a task when another one lengthens the beat', () => {
  let nowMs = 0;
  mock.method(performance, 'now', () => nowMs);
  const every = mock.method(SystemTimers.prototype, 'every', () => ({ cancel: () => undefined })).mock;
  const timers = new CoalescedTimers();
  const heartbeats = [];
  timers.every(500, () => heartbeats.push(nowMs));
  const tick = timers.every(50, () => nowMs === 450 && tick.cancel());
  while (nowMs < 1_000) {
    const [beatMs, beat] = every.calls.at(-1).arguments;
    nowMs += beatMs;
    beat();
  }
  expect(heartbeats).toEqual([450, 950, 1_450]);
});
