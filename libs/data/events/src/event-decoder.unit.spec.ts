import fc from 'fast-check';
import { encodeEntryBody, VALUE_TYPE } from '#libs/data/engine';
import { ALL_DATABASES, MAX_DATABASES, DecodeError, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import { writeChangeNote } from './change-note.js';
import { writeChangeOrigin } from './change-origin.js';
import { EventDecoder } from './event-decoder.js';
import { EVENT_KINDS, removalCauseOf, roleOfKind } from './event-kinds.js';
import { EventBatch, EventReader } from './event-record.js';

const KNOWN_CODES: number[] = Object.values(EVENT_KINDS);
const UNKNOWN_CODES = Array.from({ length: 256 }, (_, code) => code).filter((code) => !KNOWN_CODES.includes(code));
const BYTES = fc.uint8Array({ maxLength: 40 });
const DATABASE = fc.nat(MAX_DATABASES - 1);
const CONTEXT = { name: 'context' };

/** Decodes the batch with a visitor whose every method is `visit(method name, ...arguments)`. */
// oxlint-disable-next-line typescript/no-explicit-any -- the parameters differ from method to method
function decodeAll(batch: EventBatch, visit: (method: string, ...parameters: any[]) => unknown) {
  const visitor = new Proxy({}, { get: (_, method) => visit.bind(undefined, String(method)) });
  const decoder = new EventDecoder<unknown, unknown>(visitor as never);
  const reader = new EventReader();
  const results = [];
  reader.open(batch.writer.buffer, 0, batch.length);
  while (reader.advance()) results.push(decoder.decode(reader, CONTEXT));
  return results;
}

function batchOf(kinds: number[], body = new Uint8Array(0)) {
  const batch = new EventBatch();
  for (const kind of kinds) {
    batch.begin(kind, 0, 1, 2, 3);
    batch.writer.bytes(body);
    batch.end();
  }
  return batch;
}

const slice = (buffer: Uint8Array, offset: number, length: number) => [...buffer.subarray(offset, offset + length)];

describe('EventDecoder', () => {
  it.each(Object.entries(EVENT_KINDS))('passes %s to its own method, with the context last', (name, code) => {
    const calls = decodeAll(batchOf([code]), (method, record, ...rest) => [method, record.kind, rest.at(-1)]);
    expect(calls).toEqual([[`on${name[0].toUpperCase()}${name.slice(1)}`, code, CONTEXT]]);
  });

  it('passes every other code to onUnknownKind', () => {
    const calls = decodeAll(batchOf(UNKNOWN_CODES), (method, record, context) => [method, record.kind, context]);
    expect(calls).toEqual(UNKNOWN_CODES.map((code) => ['onUnknownKind', code, CONTEXT]));
  });

  it('decodes entries and collection units', () => {
    const entry = fc.record({
      kind: fc.constantFrom(EVENT_KINDS.entrySet, EVENT_KINDS.collectionUnit),
      database: DATABASE,
      expiresAtMs: fc.nat(),
      key: BYTES,
      value: BYTES,
    });
    fc.assert(
      fc.property(fc.array(entry), (entries) => {
        const batch = new EventBatch();
        for (const { kind, database, expiresAtMs, key, value } of entries) {
          batch.begin(kind, 0, 1, 2, 3);
          encodeEntryBody(
            batch.writer,
            database,
            VALUE_TYPE.STRING,
            expiresAtMs,
            key,
            0,
            key.length,
            value,
            0,
            value.length,
          );
          batch.end();
        }
        const decoded = decodeAll(batch, (_, { kind, buffer }, body) => {
          const { database, expiresAtMs, keyOffset, keyLength, valueOffset, valueLength } = body.readEntry();
          const key = slice(buffer, keyOffset, keyLength);
          return { kind, database, expiresAtMs, key, value: slice(buffer, valueOffset, valueLength) };
        });
        expect(decoded).toEqual(entries.map((each) => ({ ...each, key: [...each.key], value: [...each.value] })));
      }),
    );
  });

  it('decodes removals, expiry changes and timestamps', () => {
    const cause = fc.constantFrom('deleted' as const, 'expired' as const, 'evicted' as const);
    fc.assert(
      fc.property(cause, DATABASE, fc.maxSafeNat(), BYTES, (removal, database, timeMs, key) => {
        const batch = new EventBatch();
        batch.entryExpirySet(1, 2, 3, database, timeMs, key, 0, key.length);
        batch.entryRemoved(1, 2, 4, removal, database, key, 0, key.length);
        batch.entryTime(EVENT_KINDS.entryCreated, 1, 2, 5, database, timeMs, key, 0, key.length);
        batch.entryTime(EVENT_KINDS.entryModified, 1, 2, 6, database, timeMs, key, 0, key.length);
        const decoded = decodeAll(batch, (_, { buffer }, body) => {
          const keyed = body.readKeyed();
          return [keyed.database, keyed.timeMs, slice(buffer, keyed.keyOffset, keyed.keyLength)];
        });
        expect(decoded).toEqual([timeMs, 0, timeMs, timeMs].map((time) => [database, time, [...key]]));
        expect(decodeAll(batch, (_, { detail }) => removalCauseOf(detail))[1]).toBe(removal);
      }),
    );
  });

  it('passes the cleared database and the replication factor of a snapshot', () => {
    const batch = new EventBatch();
    batch.shardCleared(1, 2, 3, 7);
    batch.shardCleared(1, 2, 4, ALL_DATABASES);
    batch.snapshotBegun(3, 2, 1, 4);
    batch.snapshotEnded(2, 2, 1, 9);
    expect(decodeAll(batch, (_method, _record, value) => value)).toEqual([7, ALL_DATABASES, 3, 2]);
  });

  it('distinguishes change notes from origins', () => {
    const moment = { wallMs: 10, logical: 1, epoch: 2, sequence: 3 };
    const origin = { first: moment, last: { ...moment, sequence: 4 }, contains: new Map([[2, 4]]) };
    const batch = new EventBatch();
    writeChangeNote(batch, 1, 2, 3, new Uint8Array(TRACE_ID_BYTES), Uint8Array.of(5, 6));
    writeChangeOrigin(batch, 1, 2, 4, origin);
    const decoded = decodeAll(batch, (_, { buffer }, body) => {
      const { hasTrace, hasValue, valueOffset, valueLength } = body.readNote();
      return { hasTrace, value: hasValue && slice(buffer, valueOffset, valueLength), origin: body.readOrigin() };
    });
    expect(decoded).toEqual([
      { hasTrace: true, value: [5, 6], origin: undefined },
      { hasTrace: false, value: false, origin },
    ]);
  });

  it('reuses the objects that it passes to the visitor', () => {
    const batch = batchOf([EVENT_KINDS.entrySet, EVENT_KINDS.entrySet], Uint8Array.of(0, 0, 0));
    batch.entryRemoved(1, 2, 4, 'deleted', 0, Uint8Array.of(1), 0, 1);
    batch.entryExpirySet(1, 2, 5, 0, 9, Uint8Array.of(2), 0, 1);
    const objects = decodeAll(batch, (method, record, body) => [
      record,
      body,
      method === 'onEntrySet' ? body.readEntry() : body.readKeyed(),
    ]);
    expect(new Set(objects.flat()).size).toBe(4);
  });

  it.each([
    ['entrySet', 'readEntry'],
    ['collectionUnit', 'readEntry'],
    ['entryRangeSet', 'readEntry'],
    ['entryRemoved', 'readKeyed'],
    ['entryExpirySet', 'readKeyed'],
    ['changeNoted', 'readNote'],
  ] as const)('rejects an empty %s body only when the visitor reads it', (name, read) => {
    const batch = batchOf([EVENT_KINDS[name]]);
    expect(decodeAll(batch, () => 'skipped')).toEqual(['skipped']);
    expect(() => decodeAll(batch, (_method, _record, body) => body[read]())).toThrow(DecodeError);
  });

  it('either throws DecodeError for an arbitrary body or finds a key inside the record', () => {
    const target = fc.constantFrom(
      [EVENT_KINDS.entrySet, 'readEntry'] as const,
      [EVENT_KINDS.entryRemoved, 'readKeyed'] as const,
      [EVENT_KINDS.entryExpirySet, 'readKeyed'] as const,
    );
    fc.assert(
      fc.property(target, BYTES, ([kind, read], bytes) => {
        decodeAll(batchOf([kind, kind], bytes), (_, { bodyOffset, bodyLength }, body) => {
          let key;
          try {
            key = body[read]();
          } catch (error) {
            return expect(error).toBeInstanceOf(DecodeError);
          }
          expect(key.keyOffset).toBeGreaterThan(bodyOffset);
          expect(key.keyOffset + key.keyLength).toBeLessThanOrEqual(bodyOffset + bodyLength);
        });
      }),
      { numRuns: 500 },
    );
  });
});

describe('roleOfKind', () => {
  it('treats unknown codes as data, so that they reach the applier', () => {
    expect(new Set(UNKNOWN_CODES.map(roleOfKind))).toEqual(new Set(['data']));
  });
});
