/**
 * Nodes write independently on a simple model of a primary. The final entries are the same however often and in
 * whatever order the nodes return.
 */
import type { ConflictPolicy } from '#libs/control/cluster';
import { encodeEntryBody, EntryHeader, parseEntryBody, VALUE_TYPE } from '#libs/data/engine';
import { EVENT_KINDS, EventBatch, markAwaited, writeChangeNote, writeChangeOrigin } from '#libs/data/events';
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import fc from 'fast-check';
import { type EntryContent, OurChanges, settle, TheirChanges } from './index.js';

interface Write {
  readonly key: string;
  /** A number is added to the value, a string replaces it, and undefined removes it. */
  readonly value: number | string | undefined;
  readonly atMs: number;
}

/** One group's log and the resulting entries, as the primary of one epoch writes them. */
class Side {
  readonly entries = new Map<string, string>();
  readonly log: { readonly records: Uint8Array; readonly wallMs: number }[] = [];
  private readonly batch = new EventBatch();
  private sequence = 100;

  constructor(
    epoch: number,
    private readonly isAdding: boolean,
    before: ReadonlyMap<string, string> = new Map(),
  ) {
    this.entries = new Map(before);
    this.batch.origin = { epochs: new Uint32Array(1).fill(epoch), groups: new Uint8Array(1).fill(3) };
  }

  write({ key, value, atMs }: Write): void {
    const old = this.entries.get(key);
    if (value === undefined) this.remove(key);
    else {
      const isSum = this.isAdding && typeof value === 'number';
      this.set(key, isSum ? `${Number(old ?? 0) + value}` : `${value}`, old);
    }
    this.commit(atMs);
  }

  /** Expires the entry. */
  expire(key: string, atMs: number): void {
    this.remove(key, 'expired');
    this.commit(atMs);
  }

  /** Deletes a key for a client that waits for replicas, as at QUORUM. */
  deleteAwaited(key: string, atMs: number): void {
    this.remove(key);
    markAwaited(this.batch, 0);
    this.commit(atMs);
  }

  /** Settles another side's changes as a primary does. */
  reconcile(other: Side, policy: ConflictPolicy, atMs: number): void {
    const wanted = new TheirChanges();
    const ours = new OurChanges(wanted.byName);
    const theirs = new TheirChanges(ours);
    for (const { log, changes } of [
      { log: other.log, changes: wanted },
      { log: this.log, changes: ours },
      { log: other.log, changes: theirs },
    ]) {
      for (const { records, wallMs } of log) changes.add(records, 0, records.length, wallMs, 0);
      changes.end();
    }
    for (const [name, change] of theirs.byName) {
      const key = latin1Text(change.name.key, 0, change.name.key.length);
      const old = this.entries.get(key);
      const { outcome, entry, origin } = settle(policy, ours.byName.get(name), change, contentOf(old));
      if (outcome === 'ours') continue;
      if (entry === undefined) this.remove(key);
      else this.set(key, latin1Text(entry.value, 0, entry.value.length), old);
      writeChangeOrigin(this.batch, 0, 0, ++this.sequence, origin);
    }
    this.commit(atMs);
  }

  private set(key: string, value: string, old: string | undefined): void {
    const { batch } = this;
    const [name, bytes] = [latin1Bytes(key), latin1Bytes(value)];
    batch.begin(EVENT_KINDS.entrySet, 0, 0, 0, ++this.sequence);
    encodeEntryBody(batch.writer, 0, VALUE_TYPE.STRING, 0, name, 0, name.length, bytes, 0, bytes.length);
    batch.end();
    const before = old === undefined ? undefined : latin1Bytes(old);
    writeChangeNote(batch, 0, 0, ++this.sequence, undefined, before);
    this.entries.set(key, value);
  }

  private remove(key: string, cause: 'deleted' | 'expired' = 'deleted'): void {
    const name = latin1Bytes(key);
    this.batch.entryRemoved(0, 0, ++this.sequence, cause, 0, name, 0, name.length);
    this.entries.delete(key);
  }

  private commit(wallMs: number): void {
    const { batch } = this;
    if (batch.length > 0) this.log.push({ records: batch.writer.buffer.slice(0, batch.length), wallMs });
    batch.reset();
  }
}

function contentOf(value: string | undefined): EntryContent | undefined {
  return value === undefined ? undefined : { type: VALUE_TYPE.STRING, value: latin1Bytes(value), expiresAtMs: 0 };
}

const KEYS = fc.constantFrom('a', 'b', 'c');
const TIMES = fc.integer({ min: 1, max: 1_000 });
const NUMBERS = fc.record({ key: KEYS, value: fc.integer({ min: -9, max: 9 }), atMs: TIMES });
const ANYTHING = fc.record({
  key: KEYS,
  value: fc.option(fc.constantFrom('x', 'y', 'z', '5'), { nil: undefined }),
  atMs: TIMES,
});
const BEFORE = new Map([
  ['a', '7'],
  ['b', '0'],
]);

/** Generates logs of several sides with increasing times. */
function sidesOf(writes: fc.Arbitrary<Write>) {
  return fc.array(fc.array(writes, { maxLength: 5 }), { minLength: 2, maxLength: 4 });
}

function sideOf(writes: readonly Write[], epoch: number, isAdding: boolean): Side {
  const side = new Side(epoch, isAdding, BEFORE);
  for (const write of [...writes].sort((a, b) => a.atMs - b.atMs)) side.write(write);
  return side;
}

/** The first side is the primary. The others return in this order, some of them more than once. */
function outcomeOf(logs: readonly (readonly Write[])[], order: readonly number[], policy: ConflictPolicy) {
  const [primary, ...others] = logs.map((writes, index) => sideOf(writes, index + 1, policy === 'merge'));
  order.forEach((index, turn) => primary.reconcile(others[index % others.length], policy, 2_000 + turn));
  return Object.fromEntries([...primary.entries].sort());
}

function ordersOf(others: number): readonly [readonly number[], readonly number[]] {
  const forward = Array.from({ length: others }, (_, index) => index);
  return [forward, [...forward, ...forward].reverse()];
}

describe('an entry that expires', () => {
  it.each(['last-writer-wins', 'merge'] as const)('%s: does not undo what the other side has written', (policy) => {
    const [primary, other] = [new Side(2, false, BEFORE), new Side(1, false, BEFORE)];
    other.write({ key: 'a', value: '9', atMs: 10 });
    primary.expire('a', 20);
    primary.reconcile(other, policy, 30);
    expect(primary.entries.get('a')).toBe('9');
  });

  it("does not count as a later change than the other side's earlier write", () => {
    const [primary, other] = [new Side(2, false, BEFORE), new Side(1, false, BEFORE)];
    other.write({ key: 'a', value: 'theirs', atMs: 10 });
    primary.write({ key: 'a', value: 'ours', atMs: 20 });
    other.expire('a', 30);
    primary.reconcile(other, 'last-writer-wins', 40);
    expect(primary.entries.get('a')).toBe('ours');
  });
});

describe('a deletion at QUORUM', () => {
  it('wins over an older write of the other side, as a deletion at ONE does', () => {
    const [primary, other] = [new Side(2, false, BEFORE), new Side(1, false, BEFORE)];
    other.write({ key: 'a', value: 'older', atMs: 10 });
    primary.deleteAwaited('a', 20);
    primary.reconcile(other, 'last-writer-wins', 30);
    expect(primary.entries.has('a')).toBe(false);
  });
});

describe('conflicts', () => {
  it.each(['last-writer-wins', 'first-writer-wins'] as const)('%s: the order of returns does not matter', (policy) => {
    fc.assert(
      fc.property(sidesOf(ANYTHING), (logs) => {
        const [once, twice] = ordersOf(logs.length - 1);
        expect(outcomeOf(logs, twice, policy)).toEqual(outcomeOf(logs, once, policy));
      }),
    );
  });

  it('merge: every increment is in the sum exactly once', () => {
    fc.assert(
      fc.property(sidesOf(NUMBERS), (logs) => {
        const sums = new Map([...BEFORE].map(([key, value]) => [key, Number(value)]));
        for (const { key, value } of logs.flat()) sums.set(key, (sums.get(key) ?? 0) + Number(value));
        const expected = Object.fromEntries([...sums].sort().map(([key, sum]) => [key, `${sum}`]));
        for (const order of ordersOf(logs.length - 1)) expect(outcomeOf(logs, order, 'merge')).toEqual(expected);
      }),
    );
  });

  it('last-writer-wins: the latest write wins, whichever node made it', () => {
    fc.assert(
      fc.property(sidesOf(ANYTHING), (logs) => {
        const [, order] = ordersOf(logs.length - 1);
        const outcome = outcomeOf(logs, order, 'last-writer-wins');
        for (const key of ['a', 'b', 'c']) {
          const writes = logs.flat().filter((write) => write.key === key);
          const latest = Math.max(0, ...writes.map(({ atMs }) => atMs));
          const values = writes.filter(({ atMs }) => atMs === latest).map(({ value }) => value);
          expect(writes.length === 0 ? [BEFORE.get(key)] : values).toContain(outcome[key]);
        }
      }),
    );
  });

  it('are settled for whole entries', () => {
    const header = new EntryHeader();
    const side = sideOf([{ key: 'a', value: 'x', atMs: 1 }], 1, false);
    const changes = new TheirChanges();
    for (const { records, wallMs } of side.log) changes.add(records, 0, records.length, wallMs, 0);
    const body = changes.byName.get('0/0/a')?.body ?? new Uint8Array(0);
    parseEntryBody(body, 0, body.length, header);
    expect(header).toMatchObject({ database: 0, keyLength: 1, valueLength: 1 });
  });
});
