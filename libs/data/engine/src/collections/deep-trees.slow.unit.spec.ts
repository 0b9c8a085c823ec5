// Trees of several levels under sustained change: reuse of space, the ends of queues, uneven scores and range removal.
import { latin1Bytes } from '#libs/foundation/kernel';
import { TestStore, compareText, elementOf, keyText, valueText } from './collections.support.spec.js';
import { OperationReader, OperationWriter } from './element-operations.js';
import type { ElementView } from './element-view.js';
import type { DataType } from './data-type.js';

function randomBelow(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
}

function contents<T>({ collections }: TestStore, slot: TestStore['slot'], show: (view: ElementView) => T): T[] {
  const cursor = collections.cursor();
  const elements: T[] = [];
  for (let on = cursor.open(slot); on; on = cursor.forward()) elements.push(show(cursor.element));
  return elements;
}

function removeRange(store: TestStore, type: DataType, rank: number, count: number): void {
  const writer = new OperationWriter();
  const reader = new OperationReader();
  writer.removeRange(rank, count);
  reader.open(writer.out.buffer, 0, writer.out.length);
  reader.advance();
  type.apply(store.slot, reader);
}

function expectNoLeak(store: TestStore): void {
  store.checkTrees();
  store.releaseAll();
  expect(store.collections.usedBytes).toBe(0);
}

describe('a sorted set of several levels', () => {
  const scores: [string, (below: (bound: number) => number, step: number) => number][] = [
    ['evenly spread', (below) => below(3_000)],
    ['all equal', (_, step) => (step < 3_000 ? 0 : 1)],
    ['ascending', (_, step) => step],
    ['descending', (_, step) => -step / 3],
    ['of all magnitudes', (below) => (below(2) === 0 ? -1 : 1) * 2 ** (below(2_300) - 1_150) + 0],
  ];

  it.each(scores)('keeps its order and its frozen view with scores that are %s', (_name, scoreOf) => {
    const store = new TestStore();
    const { collections, slot } = store;
    const { sortedSets } = collections;
    const below = randomBelow(1);
    const model = new Map<string, number>();
    const sorted = () => [...model].sort((a, b) => a[1] - b[1] || compareText(a[0], b[0]));
    const read = (from: typeof slot) => contents(store, from, (view) => [keyText(view), view.score]);
    const change = (from: number, to: number) => {
      for (let step = from; step < to; step++) {
        const number = below(2_000);
        const member = `${'m'.repeat(number % 5 === 0 ? number % 7 : 240 + (number % 30))}${number}`;
        const score = scoreOf(below, step);
        sortedSets.put(slot, elementOf(member, '', score));
        model.set(member, score);
      }
    };
    change(0, 3_000);
    const before = sorted();
    const frozen = collections.freeze(slot)!;
    change(3_000, 6_000);
    const members = sorted();
    expect(members.map(([member]) => sortedSets.rank(slot, latin1Bytes(member), 0, member.length))).toEqual(
      members.map((_, rank) => rank),
    );
    for (const [rank, count] of [
      [0, 1],
      [700, 600],
      [0, 300],
      [900, 5_000],
      [3, 2],
    ]) {
      removeRange(store, sortedSets, rank, count);
      members.splice(rank, count);
      expect(read(slot)).toEqual(members);
    }
    expect(read(frozen as never)).toEqual(before);
    frozen.release();
    expectNoLeak(store);
  });

  it('does not grow while its scores change', () => {
    const store = new TestStore();
    const { collections, slot } = store;
    const below = randomBelow(2);
    const put = (number: number) =>
      collections.sortedSets.put(slot, elementOf(`${'m'.repeat(number % 20)}${number}`, '', below(5_000)));
    for (let i = 0; i < 5_000; i++) put(i);
    const { usedBytes } = collections;
    for (let i = 0; i < 40_000; i++) put(below(5_000));
    expect(collections.usedBytes).toBeLessThan(1.1 * usedBytes);
    expectNoLeak(store);
  });
});

describe('a long list', () => {
  const valueOf = (number: number) => `${number}`.padEnd(300 + (number % 230), '.');

  it.each(['left', 'right'])('serves as a queue that is pushed on the %s, in bounded memory', (end) => {
    const store = new TestStore();
    const { collections, slot } = store;
    const { lists } = collections;
    const push = (number: number) =>
      lists.insert(slot, end === 'left' ? 0 : lists.count(slot), elementOf('', valueOf(number)));
    const numbers = (from: number) => {
      const values = Array.from({ length: 2_300 }, (_, i) => valueOf(from + i));
      return end === 'left' ? values.reverse() : values;
    };
    for (let i = 0; i < 2_300; i++) push(i);
    const { usedBytes } = collections;
    const frozen = collections.freeze(slot)!;
    for (let i = 2_300; i < 6_900; i++) {
      push(i);
      lists.remove(slot, end === 'left' ? 2_300 : 0);
    }
    expect(contents(store, frozen as never, valueText)).toEqual(numbers(0));
    expect(contents(store, slot, valueText)).toEqual(numbers(4_600));
    frozen.release();
    store.reclaimAll();
    expect(collections.usedBytes).toBeLessThan(1.03 * usedBytes);
    expectNoLeak(store);
  });

  it('has no spare space at its ends once it is short', () => {
    const store = new TestStore();
    const { lists } = store.collections;
    for (let i = 0; i < 2_000; i++) lists.insert(store.slot, i, elementOf('', 'v'.repeat(100)));
    for (let i = 0; i < 39; i++) lists.remove(store.slot, 0);
    lists.insert(store.slot, 1_961, elementOf('', 'v'.repeat(100)));
    removeRange(store, lists, 41, 1_880);
    store.reclaimAll();
    expect(store.collections.usedBytes).toBeLessThan(1.2 * 100 * lists.count(store.slot));
    expectNoLeak(store);
  });

  it('removes ranges anywhere', () => {
    const store = new TestStore();
    const { lists } = store.collections;
    const below = randomBelow(3);
    const model = Array.from({ length: 5_000 }, (_, i) => valueOf(i));
    model.forEach((value, index) => lists.insert(store.slot, index, elementOf('', value)));
    while (model.length > 0) {
      const rank = below(model.length);
      const count = 1 + below(below(2) === 0 ? 20 : model.length / 2);
      removeRange(store, lists, rank, count);
      model.splice(rank, count);
      expect(contents(store, store.slot, (view) => view.valueLength).join()).toBe(model.map((v) => v.length).join());
    }
    expectNoLeak(store);
  });
});
