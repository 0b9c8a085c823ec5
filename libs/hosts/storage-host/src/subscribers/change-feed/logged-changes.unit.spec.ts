import { readableChange } from '#libs/commands';
import { ChangeReader, compareIds, FEED_LEVELS, idAtEnd, LAST_SEQUENCE } from '#libs/data/change-feed';
import { encodeEntryBody, VALUE_TYPE } from '#libs/data/engine';
import type { EventLog, LogReaderVisitor } from '#libs/durability/event-log';
import { EVENT_KINDS, EventBatch } from '#libs/data/events';
import { utf8Bytes } from '#libs/foundation/kernel';
import { type LoggedAnswer, LoggedChanges } from './logged-changes.js';

const STORE = 5;
const PARTITIONS = 4;

interface Batch {
  readonly wallMs: number;
  /** The replication factor of the batch's store. */
  readonly group: number;
}

/** One of this node's own turns, in a store with one replica. */
const own = (wallMs: number): Batch => ({ wallMs, group: 1 });
/** A batch received as a replica. */
const taken = (wallMs: number): Batch => ({ wallMs, group: 3 });

function encode({ wallMs, group }: Batch): Uint8Array {
  const events = new EventBatch();
  const key = utf8Bytes(`at ${wallMs}`);
  events.origin = { epochs: new Uint32Array(PARTITIONS).fill(1), groups: new Uint8Array(9).fill(group) };
  events.begin(EVENT_KINDS.entrySet, 0, group === 1 ? STORE : STORE + 1, 0, wallMs);
  encodeEntryBody(events.writer, 0, VALUE_TYPE.STRING, 0, key, 0, key.length, key, 0, key.length);
  events.end();
  return events.writer.toBytes();
}

/**
 * A fake log with segments from `first` on, read one batch at a time. Data is missing before the segment `gap`.
 * `goneMs` is the time of the last trimmed change.
 */
function logOf(segments: readonly (readonly Batch[])[], first = 1, gap = 0, goneMs = Infinity): EventLog {
  const bytesOf = (segment: number): number => segments[segment - first]?.length ?? 0;
  const reader = (from: number) => {
    let position = { segment: from, bytes: 0 };
    const read = (visitor: LogReaderVisitor, done: (error: undefined, isAtEnd: boolean) => void): void => {
      while (position.bytes >= bytesOf(position.segment)) {
        if (position.segment >= first + segments.length - 1) return done(undefined, true);
        position = { segment: position.segment + 1, bytes: 0 };
        if (position.segment === gap) visitor.onGap(gap);
      }
      const batch = segments[position.segment - first][position.bytes];
      position = { ...position, bytes: position.bytes + 1 };
      const bytes = encode(batch);
      visitor.onLogRecords(bytes, 0, bytes.length, batch.wallMs, 0);
      done(undefined, false);
    };
    return { read, close: () => undefined, get position() { return position; } }; // oxfmt-ignore
  };
  const end = { segment: first + segments.length - 1, bytes: bytesOf(first + segments.length - 1) };
  const log = { state: 'writing', end, firstSegment: first, bytesOf, reader, latestMsBefore: () => goneMs };
  return log as unknown as EventLog;
}

/** Reads to the end. Returns the keys, and the id from which the log is complete. */
function readAll(log: EventLog, afterMs: number): { readonly keys: string[]; readonly firstMs: number } {
  const logged = new LoggedChanges(log, PARTITIONS, () => false);
  const limit = { ms: 1_000, sequence: LAST_SEQUENCE };
  const reader = new ChangeReader();
  const keys: string[] = [];
  let after = idAtEnd(afterMs, 0);
  let firstMs = 0;
  for (let reads = 0; reads < 100 && compareIds(after, limit) < 0; reads++) {
    const asked = { storeId: STORE, factor: 1, level: FEED_LEVELS.keys, after, limit, maxBytes: 1_000 };
    logged.read(asked, 0, (answer) => {
      const { upTo, first, changes } = answer as LoggedAnswer;
      after = upTo;
      firstMs = Math.max(firstMs, first.ms);
      reader.open(changes);
      while (reader.advance()) keys.push(readableChange(reader, 'default').key as string);
    });
  }
  expect(after).toEqual(limit);
  return { keys, firstMs };
}

describe('changes in the log of a node that is also a replica', () => {
  const segments = [
    [own(10), own(100)],
    [taken(50), own(200)],
  ];

  it('are all found, even if a segment begins with older changes of other nodes', () => {
    expect(readAll(logOf(segments), 60)).toEqual({ keys: ['at 100', 'at 200'], firstMs: 0 });
    expect(readAll(logOf([...segments, [taken(40)], [taken(30)]]), 60).keys).toEqual(['at 100', 'at 200']);
  });

  it("are reported as trimmed up to the node's first remaining own change", () => {
    expect(readAll(logOf(segments.slice(1), 2), 60)).toEqual({ keys: ['at 200'], firstMs: 199 });
    expect(readAll(logOf([[taken(50)], ...segments.slice(1)], 2), 60).firstMs).toBe(199);
  });

  it('are not reported as trimmed if the node has made no change since', () => {
    expect(readAll(logOf([[taken(50)], [taken(120)]], 2, 0, 55), 60)).toEqual({ keys: [], firstMs: 55 });
  });

  it("are reported as trimmed up to the node's next own change if the log has a gap", () => {
    expect(readAll(logOf(segments, 1, 2), 60)).toEqual({ keys: ['at 100', 'at 200'], firstMs: 199 });
  });
});
