import fc from 'fast-check';
import { EVENT_KINDS, EventBatch, EventReader } from '#libs/data/events';
import { factorOf, groupOf, type LoggedStart, partitionOf, type TailOutcome } from '#libs/durability/replication';
import type { TailBounds } from './tail-index.js';
import { type EventLogError, type EventLogOptions, GroupTails, type RecoveryVisitor } from '../index.js';
import { LogRig, segmentPath } from '../log-rig.support.spec.js';

const PARTITIONS = 4;
const NOWHERE = { epoch: 0, sequence: 0 };
type Place = typeof NOWHERE;

interface GroupRecord extends Place {
  readonly group: number;
  /** Makes the record an EpochStarted. */
  readonly follows?: Place;
  readonly bytes?: number;
}

function encode(records: readonly GroupRecord[]): Uint8Array {
  const batch = new EventBatch();
  for (const { group, epoch, sequence, follows, bytes = 1 } of records) {
    const [partition, factor] = [partitionOf(group), factorOf(group)];
    batch.origin = { epochs: new Uint32Array(PARTITIONS).fill(epoch), groups: new Uint8Array(9).fill(factor) };
    if (follows !== undefined) batch.epochStarted(factor, partition, sequence, follows.epoch, follows.sequence);
    else {
      batch.begin(EVENT_KINDS.entrySet, 0, 1, partition, sequence);
      batch.writer.bytes(new Uint8Array(bytes));
      batch.end();
    }
  }
  return batch.writer.toBytes();
}

/** Replay after a restart is tested in another spec. */
const UNSEEN: RecoveryVisitor = {
  onStart: () => undefined,
  onShard: () => undefined,
  onCheckpointRecords: () => undefined,
  onLogRecords: () => undefined,
  onProgress: () => undefined,
};

const textOf = ({ group, epoch, sequence }: GroupRecord): string => `${group}:${epoch}/${sequence}`;

class Answer {
  outcome: TailOutcome | undefined;
  readonly records: string[] = [];
  readonly times: number[] = [];
}

class TailRig {
  readonly damages: EventLogError[] = [];
  readonly rig: LogRig;
  tails!: GroupTails;
  private wallMs = 1_000;
  private requests = 0;

  constructor(
    options: Partial<EventLogOptions> = {},
    private readonly bounds?: TailBounds,
  ) {
    this.rig = new LogRig({ segmentBytes: 300, ...options });
    this.rig.open();
    this.begin();
  }

  begin(): void {
    const { rig, damages, bounds } = this;
    this.tails = new GroupTails({
      log: rig.log,
      partitionCount: PARTITIONS,
      timers: { endOfTurn: (turn) => rig.queue.after(0, turn) },
      onDamage: (error) => void damages.push(error),
      ...(bounds === undefined ? {} : { bounds }),
    });
  }

  /** Starts a new process on the same disk. */
  restart(): void {
    this.rig.settle();
    this.rig.boot();
    this.rig.open(UNSEEN);
    this.begin();
  }

  append(records: readonly GroupRecord[], wallMs = ++this.wallMs): number {
    const bytes = encode(records);
    this.rig.log.append(bytes, 0, bytes.length, wallMs, 7);
    return wallMs;
  }

  /** Appends each record as its own turn, written before the next. */
  appendEach(records: readonly GroupRecord[]): void {
    for (const record of records) {
      this.append([record]);
      this.rig.settle();
    }
  }

  /** Logs the end of a snapshot of the group as of this record. */
  appendSnapshotEnd(group: number, epoch: number, sequence: number): number {
    const marker = new EventBatch();
    marker.snapshotEnded(factorOf(group), partitionOf(group), epoch, sequence);
    const bytes = marker.writer.toBytes();
    this.rig.log.append(bytes, 0, bytes.length, ++this.wallMs, 7);
    this.rig.settle();
    return this.wallMs;
  }

  ask(group: number, after: Place, maxBytes = 1e9): Answer {
    const answer = new Answer();
    const reader = new EventReader();
    this.tails.read(
      { group, after, maxBytes, request: ++this.requests },
      (buffer, offset, length, wallMs, logical) => {
        expect(logical).toBe(7);
        reader.open(buffer, offset, length);
        while (reader.advance()) {
          const { epoch, sequence } = reader;
          answer.records.push(textOf({ group: groupOf(reader.partition, reader.group), epoch, sequence }));
          answer.times.push(wallMs);
        }
      },
      (outcome) => {
        expect(answer.outcome).toBeUndefined();
        answer.outcome = outcome;
      },
    );
    expect(answer).toEqual(new Answer());
    return answer;
  }

  /** Returns the start of the group's records from that millisecond on. */
  startOf(group: number, wallMs: number): LoggedStart {
    let start: LoggedStart | undefined;
    this.tails.before(group, wallMs, (found) => (start = found));
    expect(start).toBeUndefined();
    this.rig.settle();
    return start as unknown as LoggedStart;
  }

  answerTo(group: number, after: Place, maxBytes = 1e9): Answer {
    const answer = this.ask(group, after, maxBytes);
    this.rig.settle();
    return answer;
  }
}

function run(group: number, epoch: number, from: number, to: number, bytes = 1): GroupRecord[] {
  return Array.from({ length: to - from + 1 }, (_, i) => ({ group, epoch, sequence: from + i, bytes }));
}

const start = (group: number, epoch: number, follows: Place): GroupRecord => ({
  group,
  epoch,
  sequence: follows.sequence + 1,
  follows,
});

describe('GroupTails', () => {
  it("read a group's missing records across segments and restarts", () => {
    const world = new TailRig();
    world.appendEach([start(2, 1, NOWHERE), ...run(2, 1, 2, 9), ...run(3, 1, 5, 6)]);
    expect(world.answerTo(2, { epoch: 1, sequence: 4 }).records).toEqual(run(2, 1, 5, 9).map(textOf));
    world.appendEach([start(2, 3, { epoch: 1, sequence: 9 }), ...run(2, 3, 11, 12)]);
    expect(world.answerTo(2, { epoch: 1, sequence: 8 }).records).toEqual(['2:1/9', '2:3/10', '2:3/11', '2:3/12']);
    world.restart();
    expect(world.answerTo(2, NOWHERE).records).toHaveLength(12);
    expect(world.answerTo(2, { epoch: 3, sequence: 12 })).toMatchObject({ outcome: 'read', records: [] });
  });

  it('distinguish a divergent log from records that are gone or not written yet', () => {
    const world = new TailRig();
    expect(world.answerTo(2, NOWHERE).outcome).toBe('gone');
    world.appendEach([...run(2, 1, 5, 9), start(2, 3, { epoch: 1, sequence: 9 })]);
    const outcomeAt = (epoch: number, sequence: number): unknown => world.answerTo(2, { epoch, sequence }).outcome;
    expect([outcomeAt(1, 3), outcomeAt(0, 0)]).toEqual(['gone', 'gone']);
    expect([outcomeAt(2, 4), outcomeAt(2, 6), outcomeAt(2, 9), outcomeAt(1, 10), outcomeAt(1, 12)]).toEqual(
      Array.from({ length: 5 }, () => 'divergent'),
    );
    expect([outcomeAt(3, 11), outcomeAt(3, 10), outcomeAt(1, 9), outcomeAt(1, 4)]).toEqual(
      Array.from({ length: 4 }, () => 'read'),
    );
  });

  it('return no records of a group from before its snapshot', () => {
    const world = new TailRig();
    world.append([...run(2, 1, 1, 4), ...run(2, 4, 30, 31), ...run(2, 4, 32, 33)]);
    world.rig.settle();
    expect(world.answerTo(2, { epoch: 1, sequence: 2 }).outcome).toBe('gone');
    expect(world.answerTo(2, { epoch: 4, sequence: 29 }).records).toEqual(run(2, 4, 30, 33).map(textOf));
  });

  it('return none either if no record has followed the snapshot', () => {
    const world = new TailRig();
    world.appendEach(run(2, 1, 1, 4));
    world.appendSnapshotEnd(2, 4, 30);
    expect(world.answerTo(2, { epoch: 1, sequence: 2 }).outcome).toBe('gone');
    expect(world.answerTo(2, { epoch: 4, sequence: 30 })).toMatchObject({ outcome: 'read', records: [] });
    world.appendEach(run(2, 4, 31, 33));
    expect(world.answerTo(2, { epoch: 4, sequence: 30 }).records).toEqual(run(2, 4, 31, 33).map(textOf));
    expect(world.answerTo(2, { epoch: 1, sequence: 2 }).outcome).toBe('gone');
  });

  it('return no records from before a loss in the log', () => {
    const world = new TailRig({ retentionBytes: 1e6 });
    const { rig } = world;
    world.appendEach(run(2, 1, 1, 4));
    rig.storage.faults = (operation) => (operation === 'sync' ? 'io' : undefined);
    world.appendEach(run(2, 1, 5, 5));
    rig.storage.faults = () => undefined;
    for (let ms = 100; ms < 60_000 && rig.log.state !== 'writing'; ms += 100) {
      rig.log.tick(ms);
      rig.settle();
      if (rig.log.checkpointIsDue) rig.checkpoint([1], 5);
    }
    world.appendEach([start(3, 1, NOWHERE)]);
    expect(rig.log.firstSegment).toBe(1);
    expect(world.answerTo(2, { epoch: 1, sequence: 2 }).outcome).toBe('gone');
    expect(world.answerTo(3, NOWHERE).records).toEqual(['3:1/1']);
  });

  it('share their reads', () => {
    const world = new TailRig({ segmentBytes: 50_000_000 });
    const groups = Array.from({ length: 32 }, (_, group) => group);
    for (let sequence = 1; sequence <= 25; sequence++) {
      world.append(groups.map((group) => ({ group, epoch: 1, sequence, bytes: 4_000 })));
    }
    world.rig.settle();
    let reads = 0;
    world.rig.storage.faults = (operation) => void (reads += operation === 'read' ? 1 : 0);
    world.answerTo(0, { epoch: 1, sequence: 3 });
    const readsForOne = reads;
    const answers = groups.map((group) => world.ask(group, { epoch: 1, sequence: 3 }));
    world.rig.settle();
    for (const { outcome, records } of answers) expect([outcome, records.length]).toEqual(['read', 22]);
    expect(reads).toBeLessThanOrEqual(2 * readsForOne);
  });

  it('complete while the log is written continuously', () => {
    const world = new TailRig({ segmentBytes: 50_000_000 });
    world.appendEach(run(2, 1, 1, 9));
    // More has been written by the time each read finishes.
    world.rig.storage.delayMs = (operation) => (operation === 'read' ? 5 : 0.1);
    const answer = world.ask(2, { epoch: 1, sequence: 4 });
    let start: LoggedStart | undefined;
    world.tails.before(2, 0, (found) => (start = found));
    let sequence = 9;
    while (sequence < 500 && (answer.outcome === undefined || start === undefined)) {
      world.append(run(2, 1, ++sequence, sequence));
      world.rig.queue.step(1e12);
    }
    expect(start).toEqual({ after: NOWHERE, wholeFromMs: 0 });
    expect(answer.outcome).toBe('read');
    expect(answer.records.slice(0, 5)).toEqual(run(2, 1, 5, 9).map(textOf));
  });

  it("find the start of a group's records since a given time", () => {
    const world = new TailRig();
    const records = [start(2, 1, NOWHERE), ...run(2, 1, 2, 32)];
    const times = records.map((record) => {
      const wallMs = world.append([record]);
      world.rig.settle();
      return wallMs;
    });
    const expectAllSince = (at: number, from: number): void => {
      const { after, wholeFromMs } = world.startOf(2, times[at]);
      expect(wholeFromMs).toBe(0);
      const found = world.answerTo(2, after as Place).records;
      expect(found.slice(-(records.length - at))).toEqual(records.slice(at).map(textOf));
      expect(found.length).toBeLessThanOrEqual(records.length - from);
    };
    expectAllSince(0, 0);
    expectAllSince(20, 10);
    expectAllSince(31, 20);
    expect(world.startOf(2, times[31] + 1)).toEqual({ after: { epoch: 1, sequence: 32 }, wholeFromMs: 0 });
    expect(world.startOf(3, times[5])).toEqual({ after: undefined, wholeFromMs: 0 });

    world.rig.checkpoint([1], 32);
    const { after, wholeFromMs } = world.startOf(2, times[0]);
    expect(wholeFromMs).toBeGreaterThan(times[0]);
    const left = world.answerTo(2, after as Place).times;
    expect(left).toEqual(times.slice(-left.length));
    expect(world.startOf(3, times[5]).wholeFromMs).toBeGreaterThan(times[5]);
  });

  it('report the time since which a group is complete, after a checkpoint and after a snapshot', () => {
    const world = new TailRig();
    world.appendEach([...run(2, 1, 1, 32), ...run(3, 1, 1, 32)]);
    world.rig.checkpoint([1], 32);
    const checkpointMs = world.append(run(2, 1, 33, 33)) - 1;
    world.appendEach(run(2, 1, 34, 36));
    const { after, wholeFromMs } = world.startOf(2, 0);
    expect(wholeFromMs).toBeLessThanOrEqual(checkpointMs);
    expect(world.answerTo(2, after as Place).records.slice(-4)).toEqual(run(2, 1, 33, 36).map(textOf));
    const [oldestMs] = world.answerTo(3, world.startOf(3, 0).after as Place).times;
    expect(world.startOf(4, 0)).toEqual({ after: undefined, wholeFromMs: oldestMs });

    const copiedMs = world.appendSnapshotEnd(2, 4, 90);
    world.appendEach(run(2, 4, 91, 92));
    expect(world.startOf(2, 0)).toEqual({ after: { epoch: 4, sequence: 90 }, wholeFromMs: copiedMs });
  });

  it('do not count the time before a snapshot as complete if records arrived during it', () => {
    const world = new TailRig();
    const firstMs = world.append(run(2, 4, 91, 91, 400));
    world.rig.settle();
    world.appendEach(run(3, 1, 1, 32));
    world.appendSnapshotEnd(2, 4, 91);
    expect(world.startOf(2, 0)).toEqual({ after: { epoch: 4, sequence: 90 }, wholeFromMs: firstMs });
  });

  it.each([
    ['since', false],
    ['before a restart', true],
  ])('know the time of removed records, although older records of other nodes arrived %s', (_, isRestarted) => {
    const world = new TailRig({ retentionBytes: 600 });
    const removedMs = world.append(run(4, 1, 2, 2), 5_000);
    world.rig.settle();
    world.appendEach(run(2, 1, 1, 60));
    world.rig.checkpoint([1], 60);
    expect(world.rig.log.firstSegment).toBeGreaterThan(1);
    if (isRestarted) world.restart();
    expect(world.startOf(4, 4_000)).toEqual({ after: undefined, wholeFromMs: removedMs });
  });

  it('know that records are gone when a checkpoint has replaced the only segment', () => {
    const world = new TailRig();
    const removedMs = world.append(run(2, 1, 1, 1, 400));
    world.rig.settle();
    world.rig.checkpoint([1], 1);
    expect([world.rig.log.end.segment, world.rig.log.firstSegment]).toEqual([1, 2]);
    expect(world.startOf(2, 0)).toEqual({ after: undefined, wholeFromMs: removedMs });
  });

  it('know that a group had no records since the removed part of the log', () => {
    const world = new TailRig({ retentionBytes: 600 });
    world.appendEach(run(2, 1, 1, 60));
    world.rig.checkpoint([1], 60);
    world.appendEach(run(2, 1, 61, 62));
    const { after } = world.startOf(2, 0);
    const [firstMs] = world.answerTo(2, after as Place).times;
    expect(world.startOf(4, 0).wholeFromMs).toBeLessThanOrEqual(firstMs);
  });

  it('keep the segments that they need, and no others', () => {
    const world = new TailRig();
    world.appendEach(run(2, 1, 1, 32));
    const { log } = world.rig;
    world.answerTo(2, { epoch: 1, sequence: 1 });
    world.rig.checkpoint([1], 32);
    expect(log.firstSegment).toBe(log.checkpoint.firstSegment);
    expect(world.answerTo(2, { epoch: 1, sequence: 1 }).outcome).toBe('gone');
    expect(world.answerTo(2, { epoch: 1, sequence: 30 }).records).toEqual(run(2, 1, 31, 32).map(textOf));
  });

  it('reach back no further than their index may grow', () => {
    const world = new TailRig({}, { tailSpanBytes: 1, maxTailEntries: 3 });
    world.appendEach(run(2, 1, 1, 60));
    expect(world.answerTo(2, { epoch: 1, sequence: 1 }).outcome).toBe('gone');
    expect(world.answerTo(2, { epoch: 1, sequence: 55 }).records).toEqual(run(2, 1, 56, 60).map(textOf));
    world.appendEach(run(2, 1, 61, 64));
    expect(world.answerTo(2, { epoch: 1, sequence: 60 }).records).toEqual(run(2, 1, 61, 64).map(textOf));
  });

  it('report records as gone if the disk fails, and report the cause', () => {
    const world = new TailRig();
    world.appendEach(run(2, 1, 1, 30));
    world.rig.change(segmentPath(2), (bytes) => bytes.with(130, bytes[130] ^ 1));
    expect(world.answerTo(2, { epoch: 1, sequence: 1 }).outcome).toBe('gone');
    expect(world.damages).toMatchObject([{ code: 'damaged', path: segmentPath(2) }]);
    expect(world.answerTo(2, { epoch: 1, sequence: 28 }).outcome).toBe('read');
    world.rig.storage.faults = (operation) => (operation === 'read' ? 'io' : undefined);
    expect(world.answerTo(2, { epoch: 1, sequence: 28 }).outcome).toBe('gone');
    expect(world.damages).toMatchObject([{ code: 'damaged' }, { code: 'io' }]);
  });

  it('do not call back after they are closed', () => {
    const world = new TailRig();
    world.appendEach(run(2, 1, 1, 30));
    const answer = world.ask(2, { epoch: 1, sequence: 1 });
    world.tails.close();
    expect(world.rig.close()).toBeUndefined();
    expect(answer.outcome).toBeUndefined();
  });

  describe('compared with a plain list of all records', () => {
    const GROUPS = [2, 3, 31];
    const PART = fc.record({
      group: fc.constantFrom(...GROUPS),
      count: fc.integer({ min: 1, max: 5 }),
      bytes: fc.constantFrom(1, 50),
      change: fc.constantFrom('none', 'none', 'none', 'epoch', 'copy'),
    });
    const STEP = fc.oneof(
      { weight: 8, arbitrary: fc.array(PART, { minLength: 1, maxLength: 4 }) },
      { weight: 1, arbitrary: fc.constant('settle' as const) },
      { weight: 1, arbitrary: fc.constant('reopen' as const) },
      { weight: 2, arbitrary: fc.constant('ask' as const) },
    );

    /** A group's records since its last snapshot, which follow `base`. */
    interface Log {
      base: Place;
      records: (GroupRecord & { readonly time: number; readonly length: number })[];
    }

    function next(log: Log, group: number, change: string, bytes: number): GroupRecord {
      const last = log.records.at(-1) ?? log.base;
      if (change === 'copy') {
        log.base = { epoch: last.epoch + 1, sequence: last.sequence + 2 };
        log.records = [];
        return { group, epoch: log.base.epoch, sequence: log.base.sequence + 1, bytes };
      }
      if (last.epoch === 0 || change === 'epoch') return start(group, last.epoch + 1, last);
      return { group, epoch: last.epoch, sequence: last.sequence + 1, bytes };
    }

    function check({ base, records }: Log, after: Place, maxBytes: number, answer: Answer): void {
      const at = [base, ...records].findIndex(({ sequence }) => sequence === after.sequence);
      if (at < 0 || records.length === 0) return expect(answer.outcome).toBe('gone');
      if ([base, ...records][at].epoch !== after.epoch) return expect(answer.outcome).toBe('divergent');
      const expected = records.slice(at);
      let fits = 0;
      for (let bytes = 0; fits < expected.length; fits++) {
        bytes += expected[fits].length;
        if (bytes > maxBytes && fits > 0) break;
      }
      expect(answer.outcome).toBe('read');
      expect(answer.records).toEqual(expected.slice(0, fits).map(textOf));
      expect(answer.times).toEqual(expected.slice(0, fits).map(({ time }) => time));
    }

    it('return the end of the list', () => {
      fc.assert(
        fc.property(
          fc.array(STEP, { maxLength: 25 }),
          fc.integer({ min: 100, max: 2_000 }),
          fc.integer({ min: 1, max: 400 }),
          (steps, segmentBytes, maxBytes) => {
            const world = new TailRig({ segmentBytes }, { tailSpanBytes: 200, maxTailEntries: 1_000 });
            const logs = new Map<number, Log>(GROUPS.map((group) => [group, { base: NOWHERE, records: [] }]));
            for (const step of steps) {
              if (step === 'settle') world.rig.settle();
              else if (step === 'ask') for (const group of GROUPS) world.ask(group, NOWHERE);
              else if (step === 'reopen') world.restart();
              else {
                const turn: GroupRecord[] = [];
                const noted: [Log, GroupRecord][] = [];
                for (const { group, count, bytes, change } of step) {
                  const log = logs.get(group) as Log;
                  for (let i = 0; i < count; i++) {
                    const record = next(log, group, i === 0 ? change : 'none', bytes);
                    turn.push(record);
                    noted.push([log, record]);
                    log.records.push({ ...record, time: 0, length: encode([record]).length });
                  }
                }
                const time = world.append(turn);
                for (const [log, record] of noted) {
                  const at = log.records.findIndex(
                    ({ epoch, sequence }) => epoch === record.epoch && sequence === record.sequence,
                  );
                  if (at >= 0) log.records[at] = { ...log.records[at], time };
                }
              }
            }
            world.rig.settle();
            const asked: [Log, Place, Answer][] = [];
            for (const [group, log] of logs) {
              for (const { epoch, sequence } of [log.base, ...log.records]) {
                for (const after of [
                  { epoch, sequence },
                  { epoch: epoch + 1, sequence },
                ]) {
                  asked.push([log, after, world.ask(group, after, maxBytes)]);
                }
              }
            }
            world.rig.settle();
            for (const [log, after, answer] of asked) check(log, after, maxBytes, answer);
            expect(world.damages).toEqual([]);
          },
        ),
        { numRuns: 60 },
      );
    });
  });
});
