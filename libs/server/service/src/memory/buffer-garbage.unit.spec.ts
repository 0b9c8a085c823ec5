import { performance } from 'node:perf_hooks';
import { mock } from 'node:test';
import { NO_LONG_WORK } from '#libs/foundation/ports';
import { ManualTime } from '#libs/testing/test-ports';
import { BufferGarbage, watchBufferGarbage } from './buffer-garbage.js';

const MIB = 1024 * 1024;

/** A process with buffers in use and others that are garbage. */
class FakeRuntime {
  usedBytes = 100 * MIB;
  garbageBytes = 0;
  busy = 0;
  collections = 0;
  hasMoves = false;
  heap = 60 * MIB;

  looseBytes(): number {
    return this.usedBytes + this.garbageBytes;
  }

  heapBytes(): number {
    return this.heap;
  }

  busyShare(): number {
    return this.busy;
  }

  isRebalancing(): boolean {
    return this.hasMoves;
  }

  collect(): void {
    this.collections++;
    this.garbageBytes = 0;
  }

  collectInSteps(done: () => void): void {
    this.collect();
    done();
  }
}

describe('garbage that holds buffers', () => {
  const setUp = (): { runtime: FakeRuntime; after: (checks: number) => number } => {
    const runtime = new FakeRuntime();
    const garbage = new BufferGarbage(runtime);
    const after = (checks: number): number => {
      for (let i = 0; i < checks; i++) garbage.check();
      return runtime.collections;
    };
    return { runtime, after };
  };

  it('is collected at once in a surge, even if the process is busy', () => {
    const runtime = new FakeRuntime();
    const garbage = new BufferGarbage(runtime);
    runtime.busy = 1;
    const collectionsWith = (garbageMib: number): number => {
      runtime.garbageBytes = garbageMib * MIB;
      garbage.checkSurge();
      return runtime.collections;
    };
    expect([50, 100, 0].map(collectionsWith)).toEqual([0, 1, 1]);
    runtime.usedBytes = 1000 * MIB;
    expect([0, 200, 300].map(collectionsWith)).toEqual([2, 2, 3]);
  });

  it('does not include the buffers with which the service has started', () => {
    expect(setUp().after(10)).toBe(0);
  });

  it('is collected once, at the next check of an idle process', () => {
    const { runtime, after } = setUp();
    runtime.garbageBytes = 20 * MIB;
    expect(after(1)).toBe(1);
    expect(runtime.garbageBytes).toBe(0);
    expect(after(100)).toBe(1);
  });

  it.each([0.05, 0.9])('is collected in steps at a load of %d, unless a surge comes first', (busy) => {
    const runtime = new FakeRuntime();
    const garbage = new BufferGarbage(runtime);
    const started = [];
    Object.assign(runtime, { busy, garbageBytes: 20 * MIB, collectInSteps: (done) => started.push(done) });
    for (let i = 0; i < 100; i++) garbage.check();
    expect([started.length, runtime.collections]).toEqual([1, 0]);
    runtime.garbageBytes = 100 * MIB;
    garbage.checkSurge();
    expect(runtime.collections).toBe(1);
    started[0]();
    runtime.garbageBytes = 20 * MIB;
    for (let i = 0; i < 100; i++) garbage.check();
    expect(started).toHaveLength(2);
  });

  it('is collected in a busy process if V8 has not done so for several checks', () => {
    const { runtime, after } = setUp();
    runtime.busy = 0.9;
    runtime.garbageBytes = 20 * MIB;
    expect(after(4)).toBe(0);
    runtime.garbageBytes = 0;
    expect(after(1)).toBe(0);
    runtime.garbageBytes = 20 * MIB;
    expect(after(5)).toBe(1);
  });

  it.each([
    { garbageMib: 20, busy: 0.9, checks: 65 },
    { garbageMib: 20, busy: 0, checks: 5 },
    { garbageMib: 70, busy: 0.9, checks: 5 },
    { garbageMib: 70, busy: 0, checks: 1 },
  ])(
    'is collected again after $checks checks with $garbageMib MiB at a load of $busy',
    ({ garbageMib, busy, checks }) => {
      const { runtime, after } = setUp();
      Object.assign(runtime, { busy: 0.9, garbageBytes: 20 * MIB });
      expect(after(5)).toBe(1);
      Object.assign(runtime, { busy, garbageBytes: garbageMib * MIB });
      expect([after(checks - 1), after(1)]).toEqual([1, 2]);
    },
  );

  it.each([
    ['the moves have ended', { hasMoves: false }],
    ['it is idle', { busy: 0 }],
  ])('is not collected in a busy process during a rebalance, until %s', (_, change) => {
    const { runtime, after } = setUp();
    Object.assign(runtime, { busy: 0.9, garbageBytes: 20 * MIB, hasMoves: true });
    expect(after(100)).toBe(0);
    Object.assign(runtime, change);
    expect(after(1)).toBe(1);
  });

  it('is collected in a surge during a rebalance', () => {
    const runtime = new FakeRuntime();
    const garbage = new BufferGarbage(runtime);
    Object.assign(runtime, { busy: 1, garbageBytes: 100 * MIB, hasMoves: true });
    garbage.checkSurge();
    expect(runtime.collections).toBe(1);
  });

  it('is collected at once if the heap outgrows a collection in steps', () => {
    const runtime = new FakeRuntime();
    const garbage = new BufferGarbage(runtime);
    const collectionsAt = (heapMib: number): number => {
      runtime.heap = heapMib * MIB;
      garbage.checkSurge();
      return runtime.collections;
    };
    expect(collectionsAt(200)).toBe(0);
    Object.assign(runtime, { garbageBytes: 20 * MIB, collectInSteps: () => undefined });
    garbage.check();
    expect([248, 249, 400].map(collectionsAt)).toEqual([0, 1, 1]);
  });

  it('is not collected if there is little, or if the buffers are in use', () => {
    const { runtime, after } = setUp();
    runtime.garbageBytes = 15 * MIB;
    expect(after(10)).toBe(0);
    runtime.usedBytes += 50 * MIB;
    expect(after(100)).toBe(1);
  });
});

describe('watchBufferGarbage', () => {
  it('declares a collection as long work, so that the process is not declared down', () => {
    let active = 0;
    const utilization = mock.method(performance, 'eventLoopUtilization', () => ({ active }));
    const timers = new ManualTime();
    const calls = [];
    const longWork = { ...NO_LONG_WORK, begin: (kind) => calls.push(kind), end: () => calls.push('end') };
    let usedBytes = 0;
    const endWatch = watchBufferGarbage({ timers, longWork }, () => usedBytes);
    usedBytes -= 4096 * MIB;
    timers.advance(50);
    expect(calls).toEqual([]);
    active = 25;
    timers.advance(50);
    endWatch();
    utilization.mock.restore();
    expect(calls).toEqual(['garbage', 'end']);
  });
});
