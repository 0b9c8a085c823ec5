import fc from 'fast-check';
import { InFlightOperations, OPERATION_STATES } from './in-flight-operations.js';
import type { ReplySink } from '../sessions/reply-sink.js';

const SINK: ReplySink = { onReply: () => undefined };

interface Model {
  readonly entry: number;
  readonly id: number;
  readonly startedMs: number;
  readonly order: number;
}

/** Compares the observable state with the model: the number of operations and the oldest one. */
function check(operations: InFlightOperations, model: readonly Model[], retired: readonly number[]): void {
  expect(operations.count).toBe(model.length);
  expect(operations.isFull).toBe(model.length === operations.capacity);
  for (const { id, entry } of model) expect(operations.entryOf(id)).toBe(entry);
  for (const id of retired) expect(operations.entryOf(id)).toBe(-1);
  const oldest = operations.oldest();
  const leastMs = Math.min(...model.map(({ startedMs }) => startedMs));
  if (model.length === 0) expect(oldest).toBe(-1);
  else expect(operations.startedMs[oldest]).toBe(leastMs);
}

describe('InFlightOperations', () => {
  it('behave as a list of operations ordered by their start', () => {
    const step = fc.oneof(
      { weight: 4, arbitrary: fc.record({ kind: fc.constant('allocate' as const), startedMs: fc.nat(50) }) },
      {
        weight: 3,
        arbitrary: fc.record({
          kind: fc.constantFrom('release' as const, 'retire' as const, 'renew' as const),
          pick: fc.nat(100),
        }),
      },
    );
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 9 }), fc.array(step, { maxLength: 120 }), (capacity, steps) => {
        const operations = new InFlightOperations(capacity);
        let model: Model[] = [];
        const gone: number[] = [];
        for (const [order, each] of steps.entries()) {
          if (each.kind === 'allocate') {
            if (operations.isFull) continue;
            const entry = operations.allocate(SINK, order, 1, 2, each.startedMs, operations.nextOrdinal());
            operations.state[entry] = OPERATION_STATES.sent;
            expect(model.some((other) => other.entry === entry)).toBe(false);
            model.push({ entry, id: operations.ids[entry], startedMs: each.startedMs, order });
          } else if (model.length > 0) {
            const [picked] = model.splice(each.pick % model.length, 1);
            gone.push(picked.id);
            operations[each.kind](picked.entry);
            if (each.kind === 'renew') {
              expect(operations.state[picked.entry]).toBe(OPERATION_STATES.held);
              model = [...model, { ...picked, id: operations.ids[picked.entry] }];
            } else expect(operations.sinks[picked.entry]).toBeUndefined();
          }
          check(operations, model, gone);
        }
        const order = model.map(({ startedMs }) => startedMs).toSorted((a, b) => a - b);
        const drained: number[] = [];
        for (let entry = operations.oldest(); entry >= 0; entry = operations.oldest()) {
          drained.push(operations.startedMs[entry]);
          operations.release(entry);
        }
        expect(drained).toEqual(order);
      }),
      { numRuns: 300 },
    );
  });

  it.each(['retire', 'renew'] as const)('do not soon reuse an id whose reply may still arrive: %s', (end) => {
    const operations = new InFlightOperations(4);
    const late = operations.allocate(SINK, 0, 0, 0, 0, 1);
    operations.state[late] = OPERATION_STATES.sent;
    const lateId = operations.ids[late];
    operations[end](late);
    if (end === 'renew') operations.release(late);
    for (let i = 0; i < 40_000; i++) {
      const entry = operations.allocate(SINK, 0, 0, 0, 0, 1);
      operations.state[entry] = OPERATION_STATES.sent;
      expect(operations.ids[entry]).not.toBe(lateId);
      operations.release(entry);
    }
    const entries = Array.from({ length: 4 }, () => operations.allocate(SINK, 0, 0, 0, 0, 1));
    expect(entries).toContain(late);
    expect(operations.isFull).toBe(true);
    operations.retire(entries[0]);
    expect(operations.allocate(SINK, 0, 0, 0, 0, 1)).toBe(entries[0]);
  });

  it.each([50_000, 2 ** 18])('keep ids below 2^31, and repeat one only after 8,192 uses: capacity %i', (capacity) => {
    const operations = new InFlightOperations(capacity);
    operations.allocate(SINK, 0, 0, 0, 0, 1);
    const entry = operations.allocate(SINK, 0, 0, 0, 0, 2);
    const ids = Array.from({ length: 40_000 }, () => (operations.renew(entry), operations.ids[entry]));
    expect(ids.filter((id) => id >= 2 ** 31)).toEqual([]);
    expect(new Set(ids.slice(-8_192)).size).toBe(8_192);
    expect(operations.entryOf(ids.at(-1))).toBe(entry);
  });

  it('stay ordered when operations are postponed, and keep the arrival order for equal times', () => {
    const step = fc.tuple(fc.constantFrom('allocate', 'allocate', 'postpone', 'release'), fc.nat(4), fc.nat(100));
    fc.assert(
      fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
        const operations = new InFlightOperations(80);
        const model: { entry: number; ms: number }[] = [];
        for (const [kind, ms, pick] of steps) {
          if (kind === 'allocate') {
            const entry = operations.allocate(SINK, 0, 0, 0, ms, 1);
            operations.state[entry] = OPERATION_STATES.sent;
            model.push({ entry, ms });
          } else if (model.length > 0) {
            const [{ entry }] = model.splice(pick % model.length, 1);
            if (kind === 'release') operations.release(entry);
            else {
              operations.postpone(entry, ms);
              model.push({ entry, ms });
            }
          }
        }
        for (const { entry } of model.toSorted((a, b) => a.ms - b.ms)) {
          expect(operations.oldest()).toBe(entry);
          operations.release(entry);
        }
        expect(operations.oldest()).toBe(-1);
      }),
    );
  });

  it('postpone many operations without walking over the newer ones for each', () => {
    const count = 1_000;
    const operations = new InFlightOperations(2 * count);
    for (let ms = 0; ms < 2 * count; ms++) {
      operations.state[operations.allocate(SINK, 0, 0, 0, ms, 1)] = OPERATION_STATES.sent;
    }
    let reads = 0;
    const get = (target: Float64Array, key: string | symbol) => (reads++, Reflect.get(target, key));
    Object.assign(operations, { countsFromMs: new Proxy(operations.countsFromMs, { get }) });
    // The operations alternate between three links, each with its own time of progress.
    for (let i = 0; i < count; i++) operations.postpone(operations.oldest(), count + 100 * (i % 3));
    expect(reads).toBeLessThan(20 * count);
  });

  it('assign increasing ordinals, and refuse operations above their capacity', () => {
    const operations = new InFlightOperations(1);
    expect([operations.nextOrdinal(), operations.nextOrdinal()]).toEqual([1, 2]);
    operations.allocate(SINK, 0, 0, 0, 0, 1);
    expect(() => operations.allocate(SINK, 0, 0, 0, 0, 2)).toThrow('no room');
    expect(() => new InFlightOperations(0)).toThrow('between 1 and');
    expect(() => new InFlightOperations(2 ** 18 + 1)).toThrow('between 1 and');
    expect(operations.entryOf(0xffffffff)).toBe(-1);
  });
});
