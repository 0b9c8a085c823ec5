// An ordered map behaves like a sorted array, packed or as a tree, and also when memory is refused.
import fc from 'fast-check';
import { DecodeError, latin1Bytes } from '#libs/foundation/kernel';
import { VALUE_TYPE } from '../records/record.js';
import { CHANGE } from './collection-slot.js';
import { compareText, elementOf, keyText, TestStore, valueText } from './collections.support.spec.js';
import { checkPacked } from './packed-check.js';

function contents({ collections, slot }: TestStore): [string, string][] {
  const cursor = collections.cursor();
  const pairs: [string, string][] = [];
  for (let on = cursor.open(slot); on; on = cursor.forward()) {
    pairs.push([keyText(cursor.element), valueText(cursor.element)]);
  }
  return pairs;
}

class ModelledMap {
  readonly store: TestStore;
  private readonly model = new Map<string, string>();

  constructor(limitBytes: number) {
    this.store = new TestStore(limitBytes);
  }

  private get sorted(): [string, string][] {
    return [...this.model].sort(([a], [b]) => compareText(a, b));
  }

  put(key: string, value: string): void {
    const change = this.store.collections.streams.put(this.store.slot, elementOf(key, value));
    if (change === CHANGE.REFUSED) return;
    if (change !== (this.model.has(key) ? CHANGE.REPLACED : CHANGE.ADDED)) throw new Error(`put returned ${change}`);
    this.model.set(key, value);
  }

  remove(key: string): void {
    const change = this.store.collections.streams.remove(this.store.slot, latin1Bytes(key), 0, key.length);
    if (change !== CHANGE.REFUSED) expect(change).toBe(this.model.delete(key) ? CHANGE.REMOVED : CHANGE.NONE);
  }

  removeRange(start: number, share: number): void {
    const rank = Math.floor(start * this.model.size);
    const count = Math.ceil(share * this.model.size);
    const change = this.store.collections.streams.removeRange(this.store.slot, rank, count);
    if (change === CHANGE.REFUSED) return;
    const removed = this.sorted.slice(rank, rank + count);
    expect(change).toBe(removed.length > 0 ? CHANGE.REMOVED : CHANGE.NONE);
    for (const [key] of removed) this.model.delete(key);
    this.store.checkTrees();
  }

  checkRank(key: string): void {
    const rank = this.store.collections.streams.countBelow(this.store.slot, latin1Bytes(key), 0, key.length);
    expect(rank).toBe([...this.model.keys()].filter((other) => other < key).length);
  }

  /** Compares the contents, and those of a copy that is rebuilt from units. */
  checkContents(): void {
    const { collections, slot } = this.store;
    const copy = new TestStore();
    const position = { index: 0, offset: 0 };
    copy.collections.beginRebuild();
    for (let unit; (unit = collections.nextUnit(slot, VALUE_TYPE.STREAM, position));) {
      copy.collections.rebuild(copy.slot, VALUE_TYPE.STREAM, unit);
    }
    expect(contents(this.store).join('\n')).toBe(this.sorted.join('\n'));
    expect(contents(copy).join('\n')).toBe(this.sorted.join('\n'));
    if (slot.valueLength > 0 && !slot.isLarge) {
      checkPacked(VALUE_TYPE.STREAM, slot.buffer, slot.valueOffset, slot.valueLength);
    }
  }
}

/** Long common prefixes make long separators, and so deep trees. */
const prefix = fc.constantFrom('', 'a', '\xff', 'p'.repeat(240), 'q'.repeat(300));
const key = fc.tuple(prefix, fc.nat(300)).map(([start, number]) => `${start}${number}`);
const value = fc.oneof(
  { weight: 10, arbitrary: fc.nat(30).map((length) => 'v'.repeat(length)) },
  { weight: 1, arbitrary: fc.constantFrom('w'.repeat(600), 'x'.repeat(9000)) },
);
const share = fc.nat(100).map((percent) => percent / 100);
const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('put' as const), key, value }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('fill' as const), key, count: fc.nat(500) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('remove' as const), key }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('range' as const), key, start: share, share }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('refuse' as const), key, refuses: fc.boolean() }) },
);

describe('an ordered map', () => {
  it.each([
    ['with free memory', 1 << 26],
    ['at the memory limit', 50_000],
  ])('behaves like a sorted array %s', (_limit, limitBytes) => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 25, size: 'max' }), (steps) => {
        const map = new ModelledMap(limitBytes);
        for (const change of steps) {
          if (change.kind === 'put') map.put(change.key, change.value);
          else if (change.kind === 'remove') map.remove(change.key);
          else if (change.kind === 'range') map.removeRange(change.start, change.share);
          else if (change.kind === 'refuse') map.store.slot.refuses = change.refuses;
          else for (let i = 0; i < change.count; i++) map.put(`${change.key}${i}`, `${i}`);
          map.checkRank(change.key);
          map.store.checkAccounting();
        }
        map.checkContents();
        map.store.releaseAll();
        expect(map.store.collections.usedBytes).toBe(0);
      }),
      { numRuns: 25 },
    );
  });

  it('leaves the nodes of a large removed range to be freed in steps', () => {
    const store = new TestStore();
    const { collections, slot } = store;
    for (let i = 0; i < 20_000; i++) collections.streams.put(slot, elementOf(`${100_000 + i}`, 'v'.repeat(100)));
    const fullBytes = collections.usedBytes;
    collections.streams.removeRange(slot, 1, 19_998);
    expect(contents(store).map(([name]) => name)).toEqual(['100000', '119999']);
    expect(collections.usedBytes).toBeGreaterThan(0.9 * fullBytes);
    store.reclaimAll();
    expect(collections.usedBytes).toBe(0);
  });

  it('rejects a packed value whose keys are out of order', () => {
    const { collections, slot } = new TestStore();
    for (const name of ['a', 'b']) collections.streams.put(slot, elementOf(name));
    slot.buffer[slot.buffer.indexOf('a'.charCodeAt(0))] = 'c'.charCodeAt(0);
    expect(() => checkPacked(VALUE_TYPE.STREAM, slot.buffer, slot.valueOffset, slot.valueLength)).toThrow(DecodeError);
  });
});
