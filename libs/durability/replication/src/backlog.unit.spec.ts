import fc from 'fast-check';
import { EVENT_HEADER_BYTES, EventBatch, writeChangeNote } from '#libs/data/events';
import { Backlog } from './backlog.js';
import type { TailOutcome } from './primary-side.js';
import { encode, PARTITIONS, positionsIn, run, start, type TestRecord, turnOf } from './records.support.spec.js';

const NOWHERE = { epoch: 0, sequence: 0 };
/** An entry's header, plus the padding to whole words. */
const ENTRY_BYTES = 23;

interface Tail {
  readonly outcome: TailOutcome;
  readonly records: readonly string[];
  /** Per visit. */
  readonly times: readonly number[];
  readonly bytes: number;
}

function tailOf(backlog: Backlog, group: number, after: { epoch: number; sequence: number }, maxBytes = 1e9): Tail {
  const records: string[] = [];
  const times: number[] = [];
  let bytes = 0;
  const outcome = backlog.read(group, after, maxBytes, (buffer, offset, length, wallMs, logical) => {
    records.push(...positionsIn(buffer, offset, length));
    times.push(wallMs + logical);
    bytes += length;
  });
  return { outcome, records, times, bytes };
}

const nameOf = (place: typeof NOWHERE | undefined): string | undefined => place && `${place.epoch}/${place.sequence}`;

function append(backlog: Backlog, records: readonly TestRecord[], wallMs = 1_000, logical = 3): void {
  const bytes = encode(records);
  const surrounded = new Uint8Array(bytes.length + 2).fill(0xee);
  surrounded.set(bytes, 1);
  backlog.append(surrounded, 1, bytes.length, wallMs, logical);
}

describe('Backlog', () => {
  it('keeps its first records while it grows', () => {
    const backlog = new Backlog(PARTITIONS);
    const records = run(2, 1, 2, 5_000);
    append(backlog, [start(2, 1, [0, 0])]);
    for (const record of records) append(backlog, [record]);
    const expected = encode(records);
    expect(tailOf(backlog, 2, { epoch: 1, sequence: 1 }).records).toEqual(positionsIn(expected, 0, expected.length));
  });

  it('returns the records that a replica lacks, turn by turn', () => {
    const backlog = new Backlog(PARTITIONS);
    append(backlog, [start(2, 1, [0, 0]), ...run(10, 4, 8, 9), ...run(2, 1, 2, 3)], 2 ** 48 - 1, 0xffff);
    backlog.appendRuns(turnOf([...run(2, 1, 4), start(2, 3, [1, 4])], 70, 1));
    expect(tailOf(backlog, 2, { epoch: 1, sequence: 2 })).toMatchObject({
      outcome: 'read',
      records: ['2:1/3', '2:1/4', '2:3/5'],
      times: [2 ** 48 - 1 + 0xffff, 71, 71],
    });
    expect(tailOf(backlog, 2, NOWHERE).records).toHaveLength(5);
    expect(tailOf(backlog, 2, { epoch: 3, sequence: 5 })).toMatchObject({ outcome: 'read', records: [] });
    expect(tailOf(backlog, 10, { epoch: 4, sequence: 7 }).records).toEqual(['10:4/8', '10:4/9']);
  });

  it('distinguishes a divergent log from an unknown one', () => {
    const backlog = new Backlog(PARTITIONS);
    append(backlog, [...run(2, 1, 5, 6), start(2, 3, [1, 6]), ...run(2, 3, 8)]);
    const outcomeAt = (epoch: number, sequence: number): TailOutcome => tailOf(backlog, 2, { epoch, sequence }).outcome;
    expect([outcomeAt(1, 3), outcomeAt(2, 3), outcomeAt(0, 0)]).toEqual(['gone', 'gone', 'gone']);
    expect([outcomeAt(1, 4), outcomeAt(1, 6), outcomeAt(3, 7)]).toEqual(['read', 'read', 'read']);
    expect([outcomeAt(2, 4), outcomeAt(2, 6), outcomeAt(1, 7), outcomeAt(3, 9)]).toEqual(
      Array.from({ length: 4 }, () => 'divergent'),
    );
    expect(tailOf(backlog, 3, NOWHERE).outcome).toBe('gone');
  });

  it('omits records that are not replicated', () => {
    const backlog = new Backlog(PARTITIONS);
    const local = encode(run(2, 1, 1));
    local[7] = 0;
    backlog.append(local, 0, local.length, 1, 1);
    expect(tailOf(backlog, 2, NOWHERE).outcome).toBe('gone');
  });

  it("knows a group's last record even if it was too large to keep", () => {
    const backlog = new Backlog(PARTITIONS, 300);
    append(backlog, run(2, 1, 1));
    append(backlog, [{ group: 2, epoch: 1, sequence: 2, bytes: 300 }]);
    expect(tailOf(backlog, 2, { epoch: 1, sequence: 1 }).outcome).toBe('gone');
    expect(tailOf(backlog, 2, { epoch: 1, sequence: 2 }).outcome).toBe('read');
    append(backlog, run(2, 1, 3));
    expect(tailOf(backlog, 2, { epoch: 1, sequence: 2 }).records).toEqual(['2:1/3']);
  });

  it("finds a group's position by time", () => {
    const backlog = new Backlog(PARTITIONS);
    backlog.begin(2, 1, 4, 100);
    backlog.begin(3, 1, 9, 100);
    append(backlog, run(2, 1, 5, 6), 200);
    append(backlog, run(2, 1, 7), 200, 4);
    append(backlog, [start(2, 3, [1, 7])], 300);
    const before = (wallMs: number): string | undefined => nameOf(backlog.before(2, wallMs));
    expect([before(301), before(300), before(201), before(200), before(101)]).toEqual([
      '3/8',
      '1/7',
      '1/7',
      '1/4',
      '1/4',
    ]);
    // The earlier records are unknown, unless the caller knows that there were none.
    expect([before(100), nameOf(backlog.before(2, 100, 90))]).toEqual([undefined, '1/4']);
    expect([backlog.before(3, 100), nameOf(backlog.before(3, 100, 90)), nameOf(backlog.before(3, 101))]).toEqual([
      undefined,
      '1/9',
      '1/9',
    ]);
    expect(backlog.oldest(2)).toEqual({ after: { epoch: 1, sequence: 4 }, wholeFromMs: 100 });
    expect(backlog.oldest(3)).toEqual({ after: { epoch: 1, sequence: 9 }, wholeFromMs: 100 });
  });

  it("keeps an event's notes with it, however few bytes are requested", () => {
    const backlog = new Backlog(PARTITIONS);
    const events = new EventBatch();
    events.origin = { epochs: new Uint32Array(PARTITIONS).fill(1), groups: new Uint8Array(10).fill(3) };
    const key = new Uint8Array(50);
    for (let sequence = 1; sequence <= 5; sequence += 2) {
      events.entryRemoved(1, 0, sequence, 'deleted', 0, key, 0, key.length);
      writeChangeNote(events, 1, 0, sequence + 1, undefined, key);
    }
    backlog.begin(2, 1, 0, 0);
    backlog.append(events.writer.buffer, 0, events.length, 1_000, 0);
    expect(tailOf(backlog, 2, { epoch: 1, sequence: 0 }, 1).records).toEqual(['2:1/1', '2:1/2']);
    expect(tailOf(backlog, 2, { epoch: 1, sequence: 2 }, 200).records).toEqual(['2:1/3', '2:1/4']);
  });

  describe('compared with a plain list of all records', () => {
    const GROUPS = [2, 3, 31];
    const PART = fc.record({
      group: fc.constantFrom(...GROUPS),
      count: fc.integer({ min: 1, max: 4 }),
      bytes: fc.constantFrom(1, 2, 40, 300),
      startsEpoch: fc.boolean(),
    });
    const STEP = fc.oneof(
      { weight: 9, arbitrary: fc.array(PART, { minLength: 1, maxLength: 4 }) },
      { weight: 1, arbitrary: fc.record({ forget: fc.constantFrom(...GROUPS) }) },
      { weight: 1, arbitrary: fc.record({ jump: fc.constantFrom(...GROUPS) }) },
    );

    interface Kept {
      readonly epoch: number;
      readonly sequence: number;
      readonly text: string;
      readonly time: number;
      readonly bytes: number;
      /** The size of all records up to this one, including the ring's overhead for each. */
      readonly writtenBefore: number;
    }

    class Model {
      readonly logs = new Map(GROUPS.map((group) => [group, [] as Kept[]]));
      readonly lasts = new Map(GROUPS.map((group) => [group, NOWHERE]));
      /** The record before the first of the log. */
      readonly bases = new Map(GROUPS.map((group) => [group, undefined as typeof NOWHERE | undefined]));
      written = 0;
      largest = 0;

      records(part: typeof PART extends fc.Arbitrary<infer T> ? T : never, time: number): TestRecord[] {
        const { group, count, bytes, startsEpoch } = part;
        const added: TestRecord[] = [];
        for (let i = 0; i < count; i++) {
          const { epoch, sequence } = this.lasts.get(group) as typeof NOWHERE;
          const starts = sequence === 0 || (startsEpoch && i === 0);
          const record = starts
            ? start(group, epoch + 1, [epoch, sequence])
            : { group, epoch, sequence: sequence + 1, bytes };
          this.note(record, { epoch, sequence }, time);
          added.push(record);
        }
        return added;
      }

      private note(record: TestRecord, before: typeof NOWHERE, time: number): void {
        const { group, epoch, sequence } = record;
        const length = EVENT_HEADER_BYTES + (record.follows === undefined ? 1 + (record.bytes ?? 1) : 12);
        const log = this.logs.get(group) as Kept[];
        if (this.bases.get(group) === undefined) this.bases.set(group, before);
        log.push({
          epoch,
          sequence,
          text: `${group}:${epoch}/${sequence}`,
          time,
          bytes: length,
          writtenBefore: this.written,
        });
        this.written += length + ENTRY_BYTES;
        this.lasts.set(group, { epoch, sequence });
      }

      forget(group: number): void {
        this.logs.set(group, []);
        this.bases.set(group, undefined);
      }
    }

    /** Expects the list's records after the position, or 'gone' if the ring is too small for them. */
    function check(backlog: Backlog, model: Model, capacity: number, group: number, maxBytes: number): void {
      const log = model.logs.get(group) as Kept[];
      const base = model.bases.get(group);
      const places = base === undefined ? [NOWHERE] : [base, ...log];
      for (const [at, place] of places.entries()) {
        const expected = log.slice(at);
        const found = tailOf(backlog, group, place, maxBytes);
        const other = tailOf(backlog, group, { epoch: place.epoch + 1, sequence: place.sequence }, maxBytes);
        if (found.outcome === 'gone') {
          const needed = model.written - (expected[0]?.writtenBefore ?? model.written);
          // A turn's run is one entry, which is kept whole or not at all. An entry that does not fit at the ring's end
          // wraps to its start.
          expect(base === undefined || needed + 2 * model.largest > capacity).toBe(true);
          expect(other.outcome).toBe('gone');
          continue;
        }
        let fits = 0;
        for (let bytes = 0; fits < expected.length; fits++) {
          bytes += expected[fits].bytes;
          if (bytes > maxBytes && fits > 0) break;
        }
        expect(found.outcome).toBe('read');
        expect(found.records).toEqual(expected.slice(0, fits).map(({ text }) => text));
        expect([...new Set(found.times)]).toEqual([...new Set(expected.slice(0, fits).map(({ time }) => time))]);
        expect(other).toMatchObject({ outcome: 'divergent', records: [] });
      }
    }

    /** Checks that lookups by time are correct, and succeed if the ring has all records. */
    function checkTimes(backlog: Backlog, model: Model, capacity: number, group: number, endMs: number): void {
      const log = model.logs.get(group) as Kept[];
      for (let wallMs = 0; wallMs <= endMs; wallMs++) {
        const last = log.findLast(({ time }) => time < wallMs);
        const found = backlog.before(group, wallMs);
        if (found !== undefined || (last !== undefined && model.written + model.largest < capacity)) {
          expect(nameOf(found)).toBe(last && nameOf(last));
        }
      }
    }

    it('returns the end of the list, as far back as the ring reaches', () => {
      fc.assert(
        fc.property(
          fc.array(STEP, { maxLength: 30 }),
          fc.integer({ min: 100, max: 3_000 }),
          fc.integer({ min: 1, max: 400 }),
          (steps, capacity, maxBytes) => {
            const backlog = new Backlog(PARTITIONS, capacity);
            const model = new Model();
            for (const [time, step] of steps.entries()) {
              if (Array.isArray(step)) {
                const before = model.written;
                append(
                  backlog,
                  step.flatMap((part) => model.records(part, time)),
                  time,
                  0,
                );
                model.largest = Math.max(model.largest, model.written - before);
              } else if ('forget' in step) {
                backlog.forget(step.forget);
                model.forget(step.forget);
              } else {
                const { epoch, sequence } = model.lasts.get(step.jump) as typeof NOWHERE;
                // A snapshot from another node ends there, and the backlog is not notified.
                model.forget(step.jump);
                model.lasts.set(step.jump, { epoch: epoch + 1, sequence: sequence + 2 });
                append(
                  backlog,
                  model.records({ group: step.jump, count: 1, bytes: 1, startsEpoch: false }, time),
                  time,
                  0,
                );
              }
            }
            for (const group of GROUPS) {
              check(backlog, model, capacity, group, maxBytes);
              checkTimes(backlog, model, capacity, group, steps.length);
            }
          },
        ),
        { numRuns: 150 },
      );
    });
  });
});
