import { mock } from 'node:test';
import { rngContract, timeContract } from '#libs/testing/ports-contract';
import { SystemClock, SystemRng, SystemTimers } from './index.js';

const wait = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms));

/** A loaded machine runs timers late. The tests only require that they are not early. */
const LOADED_MACHINE_MS = 5_000;

timeContract(
  'system',
  () => ({ clock: new SystemClock(), timers: new SystemTimers(), advance: wait }),
  LOADED_MACHINE_MS,
);
rngContract('system', () => new SystemRng());

describe('SystemTimers', () => {
  afterEach(() => mock.restoreAll());

  it('costs one setImmediate for all calls of a turn', async () => {
    const scheduled = mock.method(globalThis, 'setImmediate');
    const timers = new SystemTimers();
    let runs = 0;
    for (let i = 0; i < 100; i++) timers.endOfTurn(() => runs++);
    expect(scheduled.mock.callCount()).toBe(1);
    await new Promise<void>((resolve) => timers.endOfTurn(resolve));
    expect(runs).toBe(100);
    expect(scheduled.mock.callCount()).toBe(1);
    for (let i = 0; i < 100; i++) timers.endOfTurn(() => runs++);
    expect(scheduled.mock.callCount()).toBe(2);
  });

  it('runs the other callbacks of a turn when one throws', () => {
    const turns: (() => void)[] = [];
    mock.method(globalThis, 'setImmediate', (turn: () => void) => turns.push(turn));
    const timers = new SystemTimers();
    const order: string[] = [];
    timers.endOfTurn(() => order.push('first'));
    timers.endOfTurn(() => timers.endOfTurn(() => order.push('asked for')));
    timers.endOfTurn(() => {
      throw new Error('a defect');
    });
    timers.endOfTurn(() => order.push('after it'));
    expect(() => turns.shift()?.()).toThrow('a defect');
    expect(turns).toHaveLength(1);
    turns.shift()?.();
    expect(order).toEqual(['first', 'after it', 'asked for']);
    expect(turns).toHaveLength(0);
  });

  it('ends the turn with a short read, after the jobs of the read', () => {
    const scheduled = mock.method(globalThis, 'setImmediate');
    const { turns } = new SystemTimers();
    const order: string[] = [];
    turns.beginRead();
    turns.endOfTurn(() => {
      turns.soon(() => order.push('job of the turn'));
      order.push('turn');
    });
    turns.soon(() => order.push('job of the read'));
    turns.endRead(true);
    expect([order, scheduled.mock.callCount()]).toEqual([['job of the read', 'turn', 'job of the turn'], 0]);
  });

  it.each(['a long read', 'earlier input', 'a turn'])('leaves the work of %s to the next immediate', async (cause) => {
    const { turns } = new SystemTimers();
    let runs = 0;
    if (cause === 'earlier input') turns.endOfTurn(() => undefined);
    turns.beginRead();
    turns.endOfTurn(() => (cause === 'a turn' ? turns.endOfTurn(() => runs++) : runs++));
    turns.endRead(cause !== 'a long read');
    expect([runs, turns.isPending]).toEqual([0, true]);
    await new Promise((resolve) => setImmediate(resolve));
    expect([runs, turns.isPending]).toEqual([1, false]);
  });

  it('runs the other jobs and the turn of a read when one job throws', async () => {
    const { turns } = new SystemTimers();
    const order: string[] = [];
    turns.beginRead();
    turns.soon(() => {
      throw new Error('a defect');
    });
    turns.soon(() => order.push('job'));
    turns.endOfTurn(() => order.push('turn'));
    expect(() => turns.endRead(true)).toThrow('a defect');
    await new Promise((resolve) => setImmediate(resolve));
    expect(order).toEqual(['job', 'turn']);
  });

  it('supports a delay that exceeds the limit of setTimeout', () => {
    mock.timers.enable({ apis: ['setTimeout'] });
    try {
      let runs = 0;
      const dayMs = 24 * 3_600_000;
      const passDays = (days: number): void => {
        for (let i = 0; i < days; i++) mock.timers.tick(dayMs);
      };
      new SystemTimers().after(60 * dayMs, () => runs++);
      passDays(59);
      expect(runs).toBe(0);
      passDays(2);
      expect(runs).toBe(1);
    } finally {
      mock.timers.reset();
    }
  });

  it('refuses intervals that setInterval would treat as 1 ms', () => {
    const timers = new SystemTimers();
    for (const ms of [0, -1, NaN, 2 ** 31]) expect(() => timers.every(ms, () => undefined)).toThrow('out of range');
  });

  it('does not keep a process alive', () => {
    const spy = mock.method(globalThis, 'setTimeout');
    const handle = new SystemTimers().after(60_000, () => undefined);
    expect(spy.mock.calls[0].result?.hasRef()).toBe(false);
    handle.cancel();
  });
});
