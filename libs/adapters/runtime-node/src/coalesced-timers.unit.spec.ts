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
  expect(cancel.mock.callCount()).toBe(0);
  handles[1].cancel();
  expect(cancel.mock.callCount()).toBe(1);
  for (const ms of [30, 100]) timers.every(ms, () => undefined);
  expect(every.calls.map((call) => call.arguments[0])).toEqual([25, 30, 25]);
});
