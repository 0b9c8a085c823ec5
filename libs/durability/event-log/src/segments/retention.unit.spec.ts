import { checkpointsIn } from '../format/file-names.js';
import { LogRig, numbersIn, range } from '../log-rig.support.spec.js';

/** Returns everything that a reader gets, starting at the oldest segment. */
function kept(rig: LogRig): number[] {
  const reader = rig.log.reader(rig.log.firstSegment)!;
  const numbers: number[] = [];
  const visitor = {
    onLogRecords: (buffer: Uint8Array, offset: number, length: number): void => {
      numbers.push(...numbersIn(buffer, offset, length));
    },
    onGap: () => undefined,
  };
  for (let isOver = false; !isOver;) {
    reader.read(visitor, (error, isAtEnd) => {
      expect(error).toBeUndefined();
      isOver = isAtEnd;
    });
    rig.settle();
  }
  reader.close();
  rig.settle();
  return numbers;
}

function opened(options: ConstructorParameters<typeof LogRig>[0]): LogRig {
  const rig = new LogRig({ segmentBytes: 300, ...options });
  rig.open();
  return rig;
}

describe('a log with a window of moments to replay', () => {
  const ROOMY = 1e9;
  /** Checkpoints 1 to 3 end at the times of records 20, 40 and 60. */
  function written(maxBytes: number, retentionBytes = 1) {
    const rig = opened({ retentionBytes });
    const keepFrom = (record: number, isScarce = false): void => {
      rig.log.tick(50, isScarce, { fromMs: 1_000_000 + record, maxBytes });
      rig.settle();
    };
    keepFrom(0);
    for (const last of [20, 40, 60]) {
      rig.appendEach(range(last - 19, last));
      rig.checkpoint([last], last);
    }
    const checkpoints = (): readonly number[] => {
      let names: readonly string[] = [];
      rig.disk.list('events/checkpoint', (_error, found) => (names = found));
      rig.settle();
      return checkpointsIn(names);
    };
    return { rig, keepFrom, checkpoints };
  }

  it.each([false, true])('keeps the newest checkpoint before it, and all log since (restarts: %s)', (restarts) => {
    const { rig, keepFrom, checkpoints } = written(ROOMY);
    for (const [from, numbers, after] of [
      [19, [1, 2, 3], 0],
      [39, [1, 2, 3], 20],
      [40, [2, 3], 40],
      [60, [3], 60],
    ] as const) {
      if (restarts) rig.reopen();
      keepFrom(from);
      expect(checkpoints()).toEqual(numbers);
      expect(kept(rig)).toEqual(expect.arrayContaining(range(after + 1, 60)));
      expect(kept(rig)).not.toContain(after - 15);
    }
  });

  it('covers less time within its space', () => {
    const { rig, checkpoints } = written(2_000);
    expect(checkpoints()).toEqual([2, 3]);
    expect(kept(rig)).toEqual(expect.arrayContaining(range(41, 60)));
  });

  it('is not shortened by a series of checkpoints', () => {
    const { rig, checkpoints } = written(8_000);
    for (let i = 0; i < 10; i++) rig.checkpoint(range(1, 60), 60);
    expect(checkpoints().length).toBeLessThan(7);
    expect(kept(rig)).toEqual(range(1, 60));
  });

  it('keeps nothing without retention, or when space is scarce', () => {
    expect(written(ROOMY, 0).checkpoints()).toEqual([3]);
    const { rig, keepFrom, checkpoints } = written(ROOMY);
    keepFrom(0, true);
    expect(checkpoints()).toEqual([3]);
    expect(rig.log.firstSegment).toBe(rig.log.checkpoint.firstSegment);
  });
});

describe('a log that retains segments', () => {
  it('keeps the configured bytes after each checkpoint, and at most one segment more', () => {
    const rig = opened({ retentionBytes: 1_000 });
    for (const from of [1, 31, 61]) {
      rig.appendEach(range(from, from + 29));
      rig.checkpoint(range(1, from + 29), from + 29);
      const { firstSegment } = rig.log.checkpoint;
      const bytes = range(rig.log.firstSegment, firstSegment - 1).map((segment) => rig.log.bytesOf(segment));
      const sum = bytes.reduce((a, b) => a + b, 0);
      expect(sum).toBeGreaterThanOrEqual(1_000);
      expect(sum - bytes[0]).toBeLessThan(1_000);
    }
  });

  it('keeps them across restarts, and replays none of them', () => {
    const rig = opened({ retentionBytes: 1_000 });
    rig.appendEach(range(1, 40));
    rig.checkpoint(range(1, 40), 40);
    const numbers = kept(rig);
    const { firstSegment, logBytes } = rig.log;
    expect(numbers).toEqual(range(41 - numbers.length, 40));
    expect(numbers.length).toBeGreaterThan(10);
    for (let simulation = 0; simulation < 2; simulation++) {
      const { visited, report } = rig.reopen();
      expect(rig.log.firstSegment).toBe(firstSegment);
      expect(visited.log.length).toBeLessThan(10);
      expect(rig.log.logBytes).toBe(report.logBytes);
      expect(report.logBytes).toBeLessThanOrEqual(logBytes + 300);
      expect(kept(rig)).toEqual(numbers);
    }
    rig.appendEach(range(41, 45));
    expect(kept(rig)).toEqual([...numbers, ...range(41, 45)]);
  });

  it('removes them before the disk is full', () => {
    const rig = opened({ retentionBytes: 1_000 });
    rig.appendEach(range(1, 40));
    rig.checkpoint(range(1, 40), 40);
    rig.log.tick(50, true);
    rig.settle();
    expect(rig.log.firstSegment).toBe(rig.log.checkpoint.firstSegment);
  });

  it('removes them if the disk is full', () => {
    const rig = opened({ retentionBytes: 1_000 });
    rig.appendEach(range(1, 40));
    rig.checkpoint(range(1, 40), 40);
    expect(rig.log.firstSegment).toBeLessThan(rig.log.checkpoint.firstSegment);
    rig.storage.faults = (operation) => (operation === 'append' ? 'no-space' : undefined);
    rig.appendEach([41]);
    rig.log.tick(50);
    rig.settle();
    expect(rig.log.firstSegment).toBe(rig.log.checkpoint.firstSegment);
  });

  it('removes them at the next start if retention is turned off', () => {
    const options = { segmentBytes: 300, retentionBytes: 1_000 };
    const rig = new LogRig(options);
    rig.open();
    rig.appendEach(range(1, 40));
    rig.checkpoint(range(1, 40), 40);
    expect(rig.log.firstSegment).toBeLessThan(rig.log.checkpoint.firstSegment);
    options.retentionBytes = 0;
    rig.reopen();
    expect(rig.log.firstSegment).toBe(rig.log.checkpoint.firstSegment);
  });

  it('can be set to keep them at the next start until a reader releases them', () => {
    const options = { segmentBytes: 300, retentionBytes: 1_000, retainsAtStart: true };
    const rig = new LogRig(options);
    rig.open();
    rig.appendEach(range(1, 40));
    rig.checkpoint(range(1, 40), 40);
    const { firstSegment } = rig.log;
    expect(firstSegment).toBeLessThan(rig.log.checkpoint.firstSegment);
    options.retentionBytes = 0;
    rig.reopen();
    expect(rig.log.firstSegment).toBe(firstSegment);
    rig.log.pin(firstSegment);
    rig.log.unpin(firstSegment);
    rig.settle();
    expect(rig.log.firstSegment).toBe(rig.log.checkpoint.firstSegment);
  });
});
