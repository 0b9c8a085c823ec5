import { crc32, DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';
import type { DiskOperationName } from '#libs/testing/simulator';
import { EventLogError } from '../index.js';
import { checkpointPath, LogRig, MANIFEST, range, segmentPath, Visited } from '../log-rig.support.spec.js';

const LAST = 30;

/** Creates a crashed log with several segments, a checkpoint in the middle and a torn end. */
function crashed(seed = 1): LogRig {
  const rig = new LogRig({ segmentBytes: 400, policy: 'everysec' }, seed);
  rig.open();
  rig.appendEach(range(1, LAST / 2), 40);
  rig.checkpoint(range(1, LAST / 2), LAST / 2, 40);
  rig.appendEach(range(LAST / 2 + 1, LAST), 40);
  rig.change(segmentPath(rig.log.end.segment), (bytes) => new Uint8Array([...bytes, 1, 2, 3]));
  return rig;
}

function numbersOf({ shards, log }: Visited): number[] {
  const [shard] = shards;
  if (shard === undefined) return log;
  return [...shard.numbers, ...log.filter((number) => number > shard.start.sequence)];
}

function errorOf(action: () => unknown): EventLogError {
  try {
    action();
  } catch (error) {
    if (error instanceof EventLogError) return error;
    throw error;
  }
  throw new Error('there was no error');
}

describe('recovery', () => {
  it('visits the checkpoint first, shard by shard, and then the log', () => {
    const rig = crashed();
    const { visited, report } = rig.reopen();
    expect(visited.shards).toEqual([
      { start: { storeId: 1, partition: 0, group: 1, epoch: 3, sequence: 15 }, numbers: range(1, 15) },
    ]);
    expect(visited.log.at(-1)).toBe(LAST);
    expect(numbersOf(visited)).toEqual(range(1, LAST));
    expect(report).toMatchObject({
      isNew: false,
      checkpoint: 1,
      manifest: 'read',
      endedCleanly: false,
      lost: undefined,
    });
    expect(report.batches).toBe(visited.log.length);
    expect(report.cut).toMatchObject({ problem: 'the block is not whole' });
  });

  it('reports its progress up to the end', () => {
    const { visited, report } = crashed().reopen();
    const [done, total] = visited.progress.at(-1)!;
    expect(total).toBeGreaterThanOrEqual(done);
    expect(total - done).toBeLessThan(report.checkpointBytes + report.logBytes);
    const bytes = visited.progress.map(([at]) => at);
    expect(bytes).toEqual(bytes.toSorted((a, b) => a - b));
  });

  it('finds the same data again after cleaning up the folder', () => {
    const rig = crashed();
    rig.reopen();
    const second = rig.reopen();
    expect(numbersOf(second.visited)).toEqual(range(1, LAST));
    expect(second.report).toMatchObject({ cut: undefined, endedCleanly: false });
    rig.close();
    expect(rig.reopen().report.endedCleanly).toBe(true);
    expect(rig.reopen().report.endedCleanly).toBe(false);
  });

  it('makes the recovered data durable before anything is added', () => {
    for (let seed = 0; seed < 20; seed++) {
      const rig = crashed(seed);
      rig.storage.forgetsSyncErrors = true;
      rig.storage.leavesHoles = true;
      rig.storage.faults = (operation) => (operation === 'sync' ? 'io' : undefined);
      rig.log.tick(10_000);
      rig.settle();
      rig.storage.faults = () => undefined;
      rig.crash('kept');
      rig.open();
      rig.crash('lost');
      const visited = new Visited();
      rig.open(visited);
      expect(numbersOf(visited)).toEqual(range(1, LAST));
    }
  });

  it('needs no space: on a full disk the log can be read, and accepts writes once there is space', () => {
    const taking: readonly DiskOperationName[] = ['append', 'writeFileAtomic'];
    // The disk fills up after more and more writes, until a whole start fits.
    for (let successes = 0; ; successes++) {
      const rig = crashed();
      let left = successes;
      rig.storage.faults = (operation) => (taking.includes(operation) && left-- <= 0 ? 'no-space' : undefined);
      for (const simulation of [1, 2]) {
        const { visited } = rig.reopen();
        expect(numbersOf(visited)).toEqual(range(1, LAST));
        if (simulation === 1 && rig.log.state === 'writing') return expect(successes).toBeGreaterThan(2);
        expect([rig.log.state, rig.listener.failures.length]).toEqual(['refusing', 1]);
        expect(rig.files().filter((name) => name.endsWith('.settling'))).toEqual([]);
      }
      rig.log.tick(10_000);
      rig.settle();
      expect(rig.log.state).toBe('refusing');
      rig.storage.faults = () => undefined;
      for (const nowMs of [20_000, 30_000]) {
        rig.log.tick(nowMs);
        rig.settle();
      }
      expect([rig.log.state, rig.listener.writing]).toEqual(['writing', 1]);
      rig.append([LAST + 1]);
      rig.settle();
      rig.crash('kept');
      const visited = new Visited();
      rig.open(visited);
      expect(numbersOf(visited)).toEqual(range(1, LAST + 1));
    }
  });

  it('reaches the same result after a crash at any operation', () => {
    for (const power of ['kept', 'lost'] as const) {
      for (let operations = 0; ; operations++) {
        const rig = crashed(operations);
        rig.boot();
        let isOpen = false;
        rig.log.open(new Visited(), 'refuse', () => (isOpen = true));
        for (let i = 0; i < operations; i++) rig.queue.step();
        rig.crash(power);
        const visited = new Visited();
        rig.open(visited);
        const numbers = numbersOf(visited);
        if (power === 'kept' || isOpen) expect(numbers).toEqual(range(1, LAST));
        else expect(numbers).toEqual(range(1, numbers.length));
        expect(numbers.length).toBeGreaterThanOrEqual(15);
        rig.append([numbers.length + 1]);
        rig.settle();
        expect(numbersOf(rig.reopen().visited)).toEqual(range(1, numbers.length + 1));
        if (isOpen) break;
      }
    }
  });

  it('survives a crash at any operation in an empty folder, and when it starts over', () => {
    const spoil = (rig: LogRig): void => {
      if (rig.storage.files.has(checkpointPath(1))) rig.change(checkpointPath(1), (bytes) => bytes.subarray(0, 50));
    };
    for (const make of [() => new LogRig(), crashed]) {
      for (let operations = 0; ; operations++) {
        const rig = make(operations);
        spoil(rig);
        rig.boot();
        let isOpen = false;
        rig.log.open(new Visited(), 'stop-there', () => (isOpen = true));
        for (let i = 0; i < operations; i++) rig.queue.step();
        rig.crash('lost');
        rig.open(new Visited(), isOpen ? 'refuse' : 'stop-there');
        rig.append([99]);
        rig.settle();
        expect(rig.reopen().visited.log).toEqual([99]);
        if (isOpen) break;
      }
    }
  });

  it('fails if any operation fails, and reaches the same result the next time', () => {
    const kinds: DiskOperationName[] = [
      'open',
      'read',
      'readFile',
      'size',
      'list',
      'append',
      'sync',
      'writeFileAtomic',
      'remove',
      'rename',
    ];
    for (const kind of kinds) {
      for (let nth = 1; ; nth++) {
        const rig = crashed(nth);
        let asked = 0;
        rig.boot();
        rig.storage.faults = (operation) => (operation === kind && ++asked === nth ? 'io' : undefined);
        const answers: (EventLogError | undefined)[] = [];
        rig.log.open(new Visited(), 'refuse', (error) => answers.push(error));
        rig.settle();
        rig.storage.faults = () => undefined;
        if (asked < nth) break;
        expect(answers[0]).toMatchObject({ code: 'io' });
        expect(numbersOf(rig.reopen().visited)).toEqual(range(1, LAST));
      }
    }
  });

  it('removes leftovers of a crash: older checkpoints and segments, unfinished ones and its own temporary files', () => {
    const rig = crashed();
    const { firstSegment } = rig.log;
    const left = [segmentPath(1), checkpointPath(9), `${segmentPath(2)}.settling`, `${checkpointPath(1)}.settling`];
    for (const path of left) rig.put(path, new Uint8Array(100));
    expect(firstSegment).toBeGreaterThan(1);
    expect(numbersOf(rig.reopen().visited)).toEqual(range(1, LAST));
    for (const path of left) expect(rig.storage.files.has(path)).toBe(false);
  });

  it('does not rely on a complete checkpoint that no manifest names', () => {
    const rig = new LogRig({ segmentBytes: 400 });
    rig.open();
    rig.appendEach(range(1, 10), 40);
    rig.storage.faults = (operation, path) => (operation === 'writeFileAtomic' && path === MANIFEST ? 'io' : undefined);
    expect(rig.checkpoint(range(1, 10), 10, 40)).toMatchObject({ code: 'io' });
    rig.storage.faults = () => undefined;
    expect(rig.storage.files.has(checkpointPath(1))).toBe(true);
    rig.appendEach([11]);
    const first = rig.reopen();
    expect(first.report.checkpoint).toBe(0);
    expect(first.visited.log).toEqual(range(1, 11));
    expect(rig.storage.files.has(checkpointPath(1))).toBe(false);
    rig.checkpoint(range(1, 11), 11);
    expect(rig.log.checkpoint.number).toBe(2);
  });

  it('makes a checkpoint durable if only its footer proves it complete', () => {
    const rig = crashed();
    rig.boot();
    rig.remove(MANIFEST);
    rig.open();
    rig.crash('lost');
    const visited = new Visited();
    expect(rig.open(visited).checkpoint).toBe(1);
    expect(visited.shards).toHaveLength(1);
  });

  it('reports data that the visitor rejects as damage', () => {
    const rig = crashed();
    rig.boot();
    const visited = new Visited();
    const take = visited.onLogRecords;
    visited.onLogRecords = (...args) => {
      take(...args);
      if (visited.log.at(-1) === 25) throw new DecodeError('no such event');
    };
    const error = errorOf(() => rig.open(visited));
    expect(error).toMatchObject({ code: 'damaged', problem: 'no such event' });
    expect(error.offset).toBeGreaterThan(0);
    rig.boot();
    const other = new Visited();
    other.onShard = () => {
      throw new DecodeError('no such shard');
    };
    expect(errorOf(() => rig.open(other))).toMatchObject({ path: checkpointPath(1), problem: 'no such shard' });
    rig.boot();
    const broken = new Visited();
    broken.onLogRecords = () => {
      throw new TypeError('a defect');
    };
    expect(() => rig.open(broken)).toThrow(TypeError);
  });

  it.each(['segment', 'checkpoint', 'manifest'] as const)(
    'refuses a %s of a later release, and changes nothing',
    (kind) => {
      const rig = crashed();
      const paths = { segment: segmentPath(rig.log.end.segment), checkpoint: checkpointPath(1), manifest: MANIFEST };
      const path = paths[kind];
      const headBytes = { segment: 40, checkpoint: 36, manifest: 52 }[kind];
      rig.change(path, (bytes) => {
        bytes[4] = 2;
        new DataView(bytes.buffer).setUint32(headBytes - 4, crc32(bytes, 0, headBytes - 4), true);
        return bytes;
      });
      const before = rig.snapshot();
      for (const onDamage of ['refuse', 'stop-there'] as const) {
        expect(errorOf(() => rig.reopen(onDamage))).toMatchObject({ code: 'unsupported', path });
      }
      expect(rig.snapshot()).toEqual(before);
    },
  );

  it.each(['onLogRecords', 'onCheckpointRecords'] as const)(
    'rejects records of a later release when it reaches them (%s), under any damage setting, and changes nothing',
    (part) => {
      const rig = crashed();
      const before = rig.snapshot();
      for (const onDamage of ['refuse', 'stop-there'] as const) {
        rig.boot();
        const visited = new Visited();
        visited[part] = () => {
          throw new UnsupportedVersionError('an event record', 9, 3);
        };
        const error = errorOf(() => rig.open(visited, onDamage));
        expect(error).toMatchObject({ code: 'unsupported' });
        expect(error.message).toContain(
          'an event record has format version 9, and this release reads 3: start the release',
        );
      }
      expect(rig.snapshot()).toEqual(before);
    },
  );
});

describe('stop-there', () => {
  it('stops at damage in the middle, sets the rest aside, and continues writing after it', () => {
    const rig = crashed();
    const path = segmentPath(rig.log.end.segment - 1);
    const whole = rig.read(path);
    rig.change(path, (bytes) => bytes.with(150, bytes[150] ^ 1));
    expect(errorOf(() => rig.reopen())).toMatchObject({ code: 'damaged', path });
    const { visited, report } = rig.reopen('stop-there');
    const numbers = numbersOf(visited);
    expect(numbers).toEqual(range(1, numbers.length));
    const { lost } = report;
    expect(lost).toMatchObject({ path });
    expect(lost!.setAside).toEqual([`${path}.damaged`, `${segmentPath(rig.log.end.segment + 1)}.damaged`]);
    const aside = rig.read(lost!.setAside[0]);
    expect(aside.length).toBe(whole.length - lost!.offset);
    rig.append([99], 40);
    rig.settle();
    const next = rig.reopen();
    expect(numbersOf(next.visited)).toEqual([...numbers, 99]);
    expect(next.report.lost).toBeUndefined();
  });

  it('ends before a segment that is missing', () => {
    const rig = crashed();
    const missing = rig.log.end.segment - 1;
    rig.remove(segmentPath(missing));
    const { visited, report } = rig.reopen('stop-there');
    expect(report.lost).toMatchObject({ path: segmentPath(missing) });
    const numbers = numbersOf(visited);
    rig.append([99]);
    rig.settle();
    expect(numbersOf(rig.reopen().visited)).toEqual([...numbers, 99]);
  });

  it('stops at an unreadable header, and sets the whole segment aside', () => {
    const rig = crashed();
    const path = segmentPath(rig.log.end.segment - 1);
    const whole = rig.read(path);
    rig.change(path, (bytes) => bytes.with(9, 77));
    const { report } = rig.reopen('stop-there');
    expect(report.lost).toMatchObject({ path, offset: 0 });
    expect(rig.read(`${path}.damaged`).length).toBe(whole.length);
    rig.append([99]);
    rig.settle();
    expect(rig.reopen().visited.log.at(-1)).toBe(99);
  });

  it.each(['all segments', 'the first segment behind it'])("keeps a checkpoint's contents without %s", (gone) => {
    const rig = crashed();
    const { firstSegment } = rig.log.checkpoint;
    const { segment: last } = rig.log.end;
    const needed = segmentPath(firstSegment);
    for (const number of range(firstSegment, gone === 'all segments' ? last : firstSegment)) {
      rig.remove(segmentPath(number));
    }
    expect(errorOf(() => rig.reopen())).toMatchObject({ code: 'missing', path: needed });
    const { visited, report } = rig.reopen('stop-there');
    const numbers = numbersOf(visited);
    expect(numbers).toEqual(visited.shards[0].numbers);
    expect(numbers.length).toBeGreaterThan(0);
    expect(report).toMatchObject({ checkpoint: 1, passedOver: [], lost: { path: needed, offset: 0 } });
    // The old checkpoint proves that the log was longer, so a new one replaces it immediately.
    expect(rig.log.checkpointIsDue).toBe(true);
    rig.checkpoint(numbers, LAST / 2, 40);
    expect(rig.log.checkpointIsDue).toBe(false);
    rig.append([99]);
    rig.settle();
    expect(numbersOf(rig.reopen().visited)).toEqual([...numbers, 99]);
  });

  it('starts over after an unreadable checkpoint', () => {
    const rig = crashed();
    rig.change(checkpointPath(1), (bytes) => bytes.with(80, bytes[80] ^ 1));
    const { visited, report } = rig.reopen('stop-there');
    expect(visited).toMatchObject({ shards: [], log: [] });
    expect(report).toMatchObject({ checkpoint: 0, lost: { path: checkpointPath(1) } });
    expect(rig.files().filter((name) => !name.endsWith('.damaged'))).toEqual(['MANIFEST']);
    rig.append([99]);
    rig.settle();
    rig.checkpoint([99], 99);
    expect(rig.log.checkpoint.number).toBe(2);
    expect(rig.reopen().visited.shards[0].numbers).toEqual([99]);
  });

  it('starts over, repeatedly, if nothing records the earlier state', () => {
    const rig = crashed();
    rig.remove(MANIFEST);
    rig.remove(checkpointPath(1));
    const { report } = rig.reopen('stop-there');
    expect(report.lost).toMatchObject({ problem: expect.stringContaining('the oldest segment is number') });
    rig.append([99]);
    rig.settle();
    expect(rig.reopen().visited.log).toEqual([99]);
  });

  it('stops at the same position after a crash at any operation', () => {
    for (let operations = 0; ; operations++) {
      const rig = crashed(operations);
      const path = segmentPath(rig.log.end.segment - 1);
      rig.change(path, (bytes) => bytes.with(150, bytes[150] ^ 1));
      rig.boot();
      let isOpen = false;
      rig.log.open(new Visited(), 'stop-there', () => (isOpen = true));
      for (let i = 0; i < operations; i++) rig.queue.step();
      rig.crash('lost');
      const visited = new Visited();
      rig.open(visited, 'stop-there');
      const numbers = numbersOf(visited);
      expect(numbers).toEqual(range(1, numbers.length));
      expect(numbers.length).toBeGreaterThanOrEqual(15);
      expect(rig.files().some((name) => name.endsWith('.damaged'))).toBe(true);
      rig.append([99]);
      rig.settle();
      expect(numbersOf(rig.reopen().visited)).toEqual([...numbers, 99]);
      if (isOpen) break;
    }
  });
});
