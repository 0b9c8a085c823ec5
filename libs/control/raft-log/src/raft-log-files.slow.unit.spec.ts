import * as fc from 'fast-check';
import { MemoryDisk, type DiskFault } from '#libs/testing/disk-memory';
import { crc32, hexText, utf8Bytes } from '#libs/foundation/kernel';
import type { Disk, DiskCallback } from '#libs/foundation/ports';
import {
  configurationOf,
  MemoryLogStorage,
  type Entry,
  type HardState,
  type Snapshot,
  type StoredLog,
} from '#libs/control/raft';
import { RAFT_LOG_BOUNDS, RaftLogFiles, type RaftLogCallback, type RaftLogError } from './index.js';
import { decodeSegment } from './segment-format.js';

const FOLDER = 'raft';
const HARD_STATE = `${FOLDER}/hard-state.bin`;
const LOSS = `${FOLDER}/loss.bin`;
const FIRST_SNAPSHOT = `${FOLDER}/snapshot-0000000000000000.bin`;
const segment = (sequence: number): string => `${FOLDER}/log-000000000000000${sequence}.seg`;
const FIRST_SEGMENT = segment(1);
const FOUNDERS = configurationOf([1, 2, 3]);
/** Two entries fill one segment. */
const SMALL_SEGMENT_BYTES = 80;
const NOTHING = { hardState: undefined, snapshot: undefined, entries: [] };

const entry = (index: number, term: number, text = `${index}@${term}`): Entry => ({
  index,
  term,
  type: 1,
  version: 1,
  data: utf8Bytes(text),
});

const snapshotAt = (index: number, term: number): Snapshot => ({
  index,
  term,
  configuration: FOUNDERS,
  data: utf8Bytes(`state ${index}`),
});

/** A disk in memory whose operations happen when `run` is called. */
class Bench {
  private readonly turns: (() => void)[] = [];
  fault: DiskFault = () => undefined;
  readonly disk: Disk = new MemoryDisk({
    runLater: (turn) => this.turns.push(turn),
    fault: (operation, path) => this.fault(operation, path),
  });

  /** Runs all requested disk operations, and returns the call's result. */
  run<T>(call: (done: (error: RaftLogError | undefined, value: T) => void) => void): T {
    const answers: { error: Error | undefined; value: T }[] = [];
    call((error, value) => answers.push({ error, value }));
    this.finish();
    expect(answers).toHaveLength(1);
    if (answers[0].error !== undefined) throw answers[0].error;
    return answers[0].value;
  }

  finish(): void {
    for (let turn = this.turns.shift(); turn !== undefined; turn = this.turns.shift()) turn();
  }

  onDisk<T>(call: (done: DiskCallback<T>) => void): T {
    return this.run((done) => call(done as unknown as DiskCallback<T>));
  }

  files(): RaftLogFiles {
    return new RaftLogFiles(this.disk, FOLDER);
  }

  created(): RaftLogFiles {
    const files = this.files();
    expect(this.load(files)).toBeUndefined();
    this.run<void>((done) => files.create(FOUNDERS, done));
    return files;
  }

  load(files = this.files()): StoredLog | undefined {
    return this.run<StoredLog | undefined>((done) => files.load(done));
  }

  write(files: RaftLogFiles, entries: readonly Entry[], hardState?: HardState, snapshot?: Snapshot): void {
    this.run<void>((done) => files.write({ entries, hardState, snapshot }, done));
  }

  read(path: string): Uint8Array {
    return this.onDisk<Uint8Array>((done) => this.disk.readFile(path, done));
  }

  put(path: string, bytes: Uint8Array): void {
    this.onDisk<void>((done) => this.disk.writeFileAtomic(path, bytes, done));
  }

  change(path: string, change: (bytes: Uint8Array) => Uint8Array): void {
    this.put(path, change(this.read(path)));
  }

  remove(path: string): void {
    this.onDisk<void>((done) => this.disk.remove(path, done));
  }

  names(): readonly string[] {
    return this.onDisk<readonly string[]>((done) => this.disk.list(FOLDER, done));
  }
}

/** Fills this many segments, and returns the number of entries in each. */
function fillSegments(bench: Bench, files: RaftLogFiles, segments: number): number {
  const large = 'x'.repeat(500 * 1024);
  const perSegment = Math.ceil(RAFT_LOG_BOUNDS.segmentBytes / large.length);
  for (let index = 1; index <= segments * perSegment; index++) bench.write(files, [entry(index, 1, large)]);
  return perSegment;
}

/** A segment's header as a later release might write it. */
function withLaterHeader(bytes: Uint8Array): Uint8Array {
  const later = bytes.with(4, 2);
  new DataView(later.buffer).setUint32(12, crc32(later, 0, 12), true);
  return later;
}

function storedOf(log: StoredLog | undefined): MemoryLogStorage {
  return MemoryLogStorage.from(log!);
}

function storedIn(bench: Bench): MemoryLogStorage {
  return storedOf(bench.load());
}

function textsOf(log: StoredLog | undefined): string[] {
  return log!.entries.map(({ data }) => new TextDecoder().decode(data));
}

/** The operations on a log: append entries, possibly replacing its end; compact; install a leader's snapshot. */
const STEP = fc.oneof(
  { weight: 6, arbitrary: fc.record({ do: fc.constant('write' as const), back: fc.nat(4), count: fc.nat(4) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('save' as const), back: fc.nat(4), count: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('install' as const), back: fc.nat(4), count: fc.nat(3) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('restart' as const), back: fc.nat(1), count: fc.nat(1) }) },
);

describe('the files of a member', () => {
  it('return what was written, after any sequence of operations', () => {
    fc.assert(
      fc.property(fc.array(STEP, { maxLength: 25 }), (steps) => {
        const bench = new Bench();
        let files = bench.created();
        const model = new MemoryLogStorage(FOUNDERS);
        let term = 0;
        for (const step of steps) {
          const { snapshot, lastIndex } = model;
          if (step.do === 'write') {
            term++;
            const from = Math.max(snapshot.index + 1, lastIndex + 1 - step.back);
            const entries = Array.from({ length: step.count }, (_, at) => entry(from + at, term));
            model.hardState = { term, vote: step.back };
            model.append(entries);
            bench.write(files, entries, model.hardState);
          } else if (step.do === 'save' && lastIndex - step.back > snapshot.index) {
            const taken = snapshotAt(lastIndex - step.back, model.term(lastIndex - step.back)!);
            model.save(taken);
            model.compact(taken.index - step.count);
            bench.run<void>((done) => files.saveSnapshot(taken, taken.index - step.count, done));
          } else if (step.do === 'install') {
            const theirs = snapshotAt(lastIndex + 1 + step.back, ++term);
            model.install(theirs);
            bench.write(files, [], undefined, theirs);
          } else if (step.do === 'restart') {
            bench.run<void>((done) => files.close(done));
            files = bench.files();
            bench.load(files);
          }
        }
        const stored = storedIn(bench);
        expect([stored.hardState, stored.snapshot, stored.lastIndex]).toEqual([
          model.hardState,
          model.snapshot,
          model.lastIndex,
        ]);
        expect(stored.firstIndex).toBeLessThanOrEqual(model.snapshot.index + 1);
        for (let i = Math.max(stored.firstIndex, model.firstIndex) - 1; i <= model.lastIndex; i++) {
          expect(stored.term(i)).toBe(model.term(i));
        }
      }),
      { numRuns: 200 },
    );
  });

  it('lose only the batch being written, wherever the power fails', () => {
    const bench = new Bench();
    const files = bench.created();
    bench.write(files, [entry(1, 1), entry(2, 1)]);
    const before = bench.read(FIRST_SEGMENT);
    bench.write(files, [entry(2, 2), entry(3, 2)]);
    const after = bench.read(FIRST_SEGMENT);
    for (let length = before.length; length <= after.length; length++) {
      for (const junk of [0, 1, 40]) {
        bench.put(FIRST_SEGMENT, new Uint8Array([...after.subarray(0, length), ...new Uint8Array(junk)]));
        const reopened = bench.files();
        const expected = length < after.length ? ['1@1', '2@1'] : ['1@1', '2@2', '3@2'];
        expect(textsOf(bench.load(reopened))).toEqual(expected);
        const next = expected.length + 1;
        bench.write(reopened, [entry(next, 3)]);
        expect(textsOf(bench.load())).toEqual([...expected, `${next}@3`]);
      }
    }
  });

  it('recreate a segment whose header is torn', () => {
    for (const length of [0, 7, 15]) {
      const bench = new Bench();
      const files = bench.created();
      bench.write(files, [entry(1, 1)]);
      bench.put(FIRST_SEGMENT, bench.read(FIRST_SEGMENT).subarray(0, length));
      const reopened = bench.files();
      expect(textsOf(bench.load(reopened))).toEqual([]);
      bench.write(reopened, [entry(1, 2)]);
      expect(textsOf(bench.load())).toEqual(['1@2']);
    }
  });

  it('continue a started segment that has no complete header', () => {
    for (const length of [0, 7]) {
      const bench = new Bench();
      const perSegment = fillSegments(bench, bench.created(), 1);
      bench.put(segment(2), bench.read(segment(1)).subarray(0, length));
      const reopened = bench.files();
      expect(storedOf(bench.load(reopened)).lastIndex).toBe(perSegment);
      bench.write(reopened, [entry(perSegment + 1, 2)]);
      expect(storedIn(bench).lastIndex).toBe(perSegment + 1);
    }
  });

  it('keep the intact entries before damage at any byte, and record where the log ended', () => {
    const bench = new Bench();
    const files = bench.created();
    const ends = [0, 1, 3].map((last, at) => {
      if (at > 0) bench.write(files, at === 1 ? [entry(1, 1)] : [entry(2, 1), entry(3, 1)], { term: 2, vote: 3 });
      return { last, bytes: at === 0 ? 16 : bench.read(FIRST_SEGMENT).length };
    });
    bench.write(files, [entry(4, 2)]);
    const whole = bench.read(FIRST_SEGMENT);
    const hardState = bench.read(HARD_STATE);
    for (let at = 0; at < ends[2].bytes; at++) {
      for (const path of [segment(2), LOSS]) bench.remove(path);
      bench.put(HARD_STATE, hardState);
      bench.put(FIRST_SEGMENT, whole.with(at, whole[at] ^ 0x40));
      const reopened = bench.files();
      const kept = ends.findLast(({ bytes }) => bytes <= at)?.last ?? 0;
      const log = bench.load(reopened)!;
      expect(log.entries.map(({ index }) => index)).toEqual([1, 2, 3].slice(0, kept));
      expect(log).toMatchObject({ hardState: { term: 3, vote: 0 }, floor: { term: 2, index: 4 } });
      expect(reopened.loss).toContain(`${FIRST_SEGMENT} is damaged`);
      bench.write(reopened, [entry(kept + 1, 3)]);
      const again = bench.files();
      expect(bench.load(again)).toMatchObject({ hardState: { term: 3, vote: 0 }, floor: { term: 2, index: 4 } });
      expect(again.loss).toBeUndefined();
    }
  });

  it('never mistake a truncated log for a complete one, wherever the power fails during truncation', () => {
    let isDone = false;
    for (let operations = 0; !isDone; operations++) {
      const bench = new Bench();
      const files = new RaftLogFiles(bench.disk, FOLDER, SMALL_SEGMENT_BYTES);
      bench.load(files);
      bench.run<void>((done) => files.create(FOUNDERS, done));
      for (let index = 1; index <= 6; index++) bench.write(files, [entry(index, 1)], { term: 1, vote: index });
      bench.change(segment(2), (bytes) => bytes.with(40, bytes[40] ^ 1));
      let left = operations;
      const reads = new Set(['readFile', 'list']);
      bench.fault = (operation) => (!reads.has(operation) && left-- <= 0 ? 'io' : undefined);
      const cut = bench.files();
      cut.load((error) => (isDone = error === undefined));
      bench.finish();
      bench.fault = () => undefined;
      const log = bench.load()!;
      expect(log).toMatchObject({ floor: { term: 1, index: 6 } });
      expect(log.entries.length).toBeLessThan(6);
      expect(log.hardState.term).toBeGreaterThan(1);
    }
  });

  it('remember the furthest end if a log is damaged twice', () => {
    const bench = new Bench();
    const files = bench.created();
    for (let index = 1; index <= 5; index++) bench.write(files, [entry(index, 1)], { term: 1, vote: 0 });
    /** Damages the second batch. */
    const damage = (bytes: Uint8Array): Uint8Array => bytes.with(70, bytes[70] ^ 1);
    bench.change(FIRST_SEGMENT, damage);
    const reopened = bench.files();
    bench.load(reopened);
    for (const index of [2, 3]) bench.write(reopened, [entry(index, 1)]);
    bench.change(FIRST_SEGMENT, damage);
    expect(bench.load()).toMatchObject({
      entries: [{ index: 1 }],
      hardState: { term: 3 },
      floor: { term: 1, index: 5 },
    });
  });

  it('trust only logs of the next term if the end is damaged too', () => {
    const bench = new Bench();
    const files = bench.created();
    bench.write(files, [], { term: 1, vote: 1 });
    const perSegment = fillSegments(bench, files, 2);
    bench.change(segment(1), (bytes) => bytes.subarray(0, -1));
    bench.change(segment(2), (bytes) => bytes.subarray(0, 16));
    const log = bench.load()!;
    expect(log.entries).toHaveLength(perSegment - 1);
    expect(log).toMatchObject({ hardState: { term: 2, vote: 0 }, floor: { term: 2, index: 0 } });
  });

  it('refuse to load a damaged log if there is no other member, and change nothing', () => {
    const bench = new Bench();
    const files = bench.files();
    bench.load(files);
    bench.run<void>((done) => files.create(configurationOf([1]), done));
    for (const index of [1, 2]) bench.write(files, [entry(index, 1)]);
    bench.change(FIRST_SEGMENT, (bytes) => bytes.with(40, bytes[40] ^ 1));
    const before = bench.read(FIRST_SEGMENT);
    expect(() => bench.load()).toThrow('this member is alone');
    expect(bench.read(FIRST_SEGMENT)).toEqual(before);
  });

  it.each<[string, (bench: Bench) => void, string, number]>([
    ['a first segment that is missing', (bench) => bench.remove(segment(1)), 'entries after snapshot 0 are missing', 0],
    ['a middle segment that is missing', (bench) => bench.remove(segment(2)), 'entry 19 follows 9', 9],
    [
      'a torn segment that is not the last',
      (bench) => bench.change(segment(1), (bytes) => bytes.subarray(0, -1)),
      'a batch of',
      8,
    ],
  ])('keep the entries before %s', (_, damage, problem, kept) => {
    const bench = new Bench();
    const files = bench.created();
    bench.write(files, [], { term: 1, vote: 1 });
    fillSegments(bench, files, 3);
    damage(bench);
    const reopened = bench.files();
    const log = bench.load(reopened)!;
    expect(log.entries).toHaveLength(kept);
    expect(log.floor).toEqual({ term: 1, index: 27 });
    expect(reopened.loss).toContain(problem);
    bench.write(reopened, [entry(kept + 1, 2)]);
    expect(storedIn(bench).lastIndex).toBe(kept + 1);
  });

  it.each<[string, (bench: Bench) => void, string]>([
    ['a missing hard state', (bench) => bench.remove(HARD_STATE), `${HARD_STATE} is damaged: it is missing`],
    ['a missing snapshot', (bench) => bench.remove(FIRST_SNAPSHOT), 'there is no snapshot'],
    [
      'a damaged hard state',
      (bench) => bench.change(HARD_STATE, (bytes) => bytes.with(20, 9).with(44, 9)),
      'checksum differs',
    ],
    ['a torn hard state', (bench) => bench.change(HARD_STATE, (bytes) => bytes.subarray(0, 5)), 'truncated'],
    ['a damaged snapshot', (bench) => bench.change(FIRST_SNAPSHOT, (bytes) => bytes.with(30, 9)), 'checksum differs'],
    ['another kind of file', (bench) => bench.put(FIRST_SNAPSHOT, bench.read(HARD_STATE)), 'magic number'],
    ['a segment under another name', (bench) => bench.put(segment(2), bench.read(segment(1))), 'its number is not'],
    ['a damaged loss record', (bench) => bench.put(LOSS, new Uint8Array(28)), 'loss.bin is damaged: it does not begin'],
  ])('report %s', (_, damage, problem) => {
    const bench = new Bench();
    const files = bench.created();
    bench.write(files, [], { term: 1, vote: 1 });
    fillSegments(bench, files, 3);
    damage(bench);
    expect(() => bench.load()).toThrow(problem);
    expect(() => bench.load()).toThrow('let it join again');
  });

  it.each<[string, string, (bytes: Uint8Array) => Uint8Array]>([
    ['a hard state', HARD_STATE, (bytes) => bytes.with(4, 2).with(28, 2)],
    ['a snapshot', FIRST_SNAPSHOT, (bytes) => bytes.with(4, 2)],
    ['a segment', segment(2), (bytes) => withLaterHeader(bytes)],
  ])('refuse %s of a later release, name what can read it, and change nothing', (_, path, change) => {
    const bench = new Bench();
    const files = bench.created();
    bench.write(files, [], { term: 1, vote: 1 });
    fillSegments(bench, files, 3);
    bench.change(path, change);
    const before = bench.read(path);
    const message = `${path}: it has format version 2, and this release reads 1: start the release that wrote it, or a later one`;
    expect(() => bench.load()).toThrow(expect.objectContaining({ code: 'unsupported', message }));
    expect(bench.read(path)).toEqual(before);
  });

  it('remove the segments that a leader’s snapshot replaced, even after a crash in between', () => {
    const bench = new Bench();
    const files = bench.created();
    bench.write(files, [entry(1, 1), entry(2, 1), entry(3, 1)]);
    const old = bench.read(FIRST_SEGMENT);
    bench.write(files, [], undefined, snapshotAt(3, 2));
    expect(bench.names()).toEqual(['hard-state.bin', 'snapshot-0000000000000003.bin']);
    bench.put(FIRST_SEGMENT, old);
    const reopened = bench.files();
    expect(bench.load(reopened)).toMatchObject({ entries: [], termBefore: 2, snapshot: { index: 3, term: 2 } });
    bench.write(reopened, [entry(4, 2)]);
    expect(bench.names()).toEqual(['hard-state.bin', 'log-0000000000000002.seg', 'snapshot-0000000000000003.bin']);
    expect(textsOf(bench.load())).toEqual(['4@2']);
  });

  it('ignore the segments that a leader’s snapshot replaced, wherever their removal stopped', () => {
    for (let removals = 0; removals < 3; removals++) {
      const bench = new Bench();
      const files = bench.created();
      fillSegments(bench, files, 3);
      let asked = 0;
      bench.fault = (operation, path) =>
        operation === 'remove' && path.endsWith('.seg') && asked++ === removals ? 'io' : undefined;
      expect(() => bench.write(files, [], undefined, snapshotAt(5, 9))).toThrow('the node has to stop');
      bench.fault = () => undefined;
      const reopened = bench.files();
      expect(bench.load(reopened)).toMatchObject({ entries: [], snapshot: { index: 5, term: 9 } });
      bench.write(reopened, [entry(6, 9)]);
      expect(textsOf(bench.load())).toEqual(['6@9']);
    }
  });

  it('start new segments and drop old ones once a snapshot covers them', () => {
    const bench = new Bench();
    const files = bench.created();
    const perSegment = fillSegments(bench, files, 3);
    const segments = (): number => bench.names().filter((name) => name.startsWith('log-')).length;
    expect(segments()).toBe(3);
    const index = 2 * perSegment + 1;
    bench.run<void>((done) => files.saveSnapshot(snapshotAt(index, 1), index - 2, done));
    expect(segments()).toBe(2);
    bench.run<void>((done) => files.saveSnapshot(snapshotAt(3 * perSegment, 1), 3 * perSegment, done));
    expect(segments()).toBe(1);
    expect(storedIn(bench).lastIndex).toBe(3 * perSegment);
    expect(() => files.saveSnapshot(snapshotAt(5, 1), 6, () => undefined)).toThrow('not covered');
  });

  it.each(['sync', 'append', 'writeFileAtomic'] as const)('stop permanently when %s fails once', (operation) => {
    const bench = new Bench();
    const files = bench.created();
    let failures = 0;
    bench.fault = (asked) => (asked === operation && failures++ === 0 ? 'io' : undefined);
    const write = (done: RaftLogCallback): void => {
      files.write({ hardState: { term: 1, vote: 1 }, snapshot: snapshotAt(1, 1), entries: [entry(2, 1)] }, done);
    };
    expect(() => bench.run<void>(write)).toThrow('the node has to stop');
    const asked: string[] = [];
    bench.fault = (next) => (asked.push(next), undefined);
    expect(() => bench.run<void>(write)).toThrow('the node has to stop');
    expect(asked).toEqual([]);
    expect(() => bench.run<void>((done) => files.close(done))).toThrow('the node has to stop');
    expect(() => files.close(() => undefined)).toThrow('the log is closed');
  });

  it('run a write exactly once if it is requested from the previous write’s callback', () => {
    const bench = new Bench();
    const files = bench.created();
    let answers = 0;
    bench.run<void>((done) =>
      files.write({ ...NOTHING, entries: [entry(1, 1)] }, () =>
        files.write({ ...NOTHING, entries: [entry(2, 1)] }, () => {
          answers++;
          files.write({ ...NOTHING, entries: [entry(3, 1)] }, done);
        }),
      ),
    );
    expect(answers).toBe(1);
    expect(decodeSegment(bench.read(FIRST_SEGMENT), 1).batches.map((batch) => batch[0].index)).toEqual([1, 2, 3]);
  });

  it('make the loaded data durable before they call back', () => {
    const bench = new Bench();
    bench.write(bench.created(), [entry(1, 1)]);
    const asked: string[] = [];
    bench.fault = (operation) => (asked.push(operation), undefined);
    bench.load();
    expect(asked.slice(-2)).toEqual(['writeFileAtomic', 'open']);
    bench.fault = (operation) => (operation === 'writeFileAtomic' ? 'io' : undefined);
    expect(() => bench.load()).toThrow('the node has to stop');
  });

  it('report an error if the disk cannot be read', () => {
    const bench = new Bench();
    bench.created();
    for (const operation of ['list', 'readFile'] as const) {
      bench.fault = (asked) => (asked === operation ? 'io' : undefined);
      expect(() => bench.load()).toThrow('the node has to stop');
    }
  });

  it('can be created again after an interrupted attempt', () => {
    const bench = new Bench();
    bench.created();
    bench.remove(HARD_STATE);
    bench.created();
    expect(storedIn(bench).snapshot.configuration).toEqual(FOUNDERS);
  });

  /** Later releases must be able to read these bytes. Spaces group the fields. */
  it.each([
    [
      FIRST_SNAPSHOT,
      '48435253 01000000 d118a54f 0000000000000000 0000000000000000 03 01000000 02000000 03000000 00 00 00000000',
    ],
    [
      FIRST_SEGMENT,
      '4843524c 01000000 01000000 12b941f3 1c000000 8d2d30b3 0100000000000000 01000000 0100000000000000 01 01 02000000 6162',
    ],
  ])('have these bytes: %s', (path, hex) => {
    const bench = new Bench();
    bench.write(bench.created(), [entry(1, 1, 'ab')], { term: 1, vote: 2 });
    expect(hexText(bench.read(path))).toBe(hex.replaceAll(' ', ''));
  });
});
