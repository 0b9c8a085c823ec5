import { readableChange } from '#libs/commands';
import fc from 'fast-check';
import { encodeEntryBody, VALUE_TYPE } from '#libs/data/engine';
import { EVENT_KINDS, EventBatch, writeChangeNote } from '#libs/data/events';
import { ByteWriter, latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import {
  type ChangeId,
  ChangeExtractor,
  ChangeReader,
  type ChangesAnswer,
  ChangeTail,
  compareIds,
  FEED_LEVELS,
  FIRST_ID,
  mergeAnswers,
  parseId,
} from './index.js';

const PARTITIONS = 8;
const [FED, SILENT] = [1, 2];
const LEVELS = new Uint8Array(0x1_0000);
LEVELS[FED] = FEED_LEVELS.values;

interface Write {
  readonly partition: number;
  readonly store: number;
  readonly cause: 'set' | 'deleted' | 'expired' | 'evicted' | 'expire' | 'cleared';
}

const WRITE: fc.Arbitrary<Write> = fc.record({
  partition: fc.nat(PARTITIONS - 1),
  store: fc.constantFrom(FED, SILENT),
  cause: fc.constantFrom('set', 'deleted', 'expired', 'evicted', 'expire', 'cleared'),
});

/** A node whose log accepts batches, with one sequence per partition as on a storage node. */
class Node {
  readonly tail = new ChangeTail(1_000_000, FIRST_ID);
  private readonly events = new EventBatch();
  private readonly extractor = new ChangeExtractor(PARTITIONS, LEVELS, () => false);
  private token = 0;

  constructor(private readonly sequences: number[]) {
    this.events.origin = { epochs: new Uint32Array(PARTITIONS).fill(3), groups: new Uint8Array(0x1_0000).fill(1) };
  }

  turn(writes: readonly Write[], wallMs: number, logical: number): void {
    this.events.reset();
    for (const write of writes) this.append(write);
    const changes = new ByteWriter();
    this.extractor.extract(this.events.writer.buffer, 0, this.events.length, wallMs, logical, changes);
    this.tail.add(changes.toBytes(), wallMs, logical, ++this.token);
  }

  commit(): void {
    this.tail.commit(this.token);
  }

  answer(after: ChangeId, maxBytes: number, nowMs: number): ChangesAnswer {
    const into = new ByteWriter();
    const upTo = this.tail.read(after, FED, maxBytes, into) ?? this.tail.closed(nowMs);
    return { upTo, first: FIRST_ID, earlier: [], partitions: new Uint8Array(0), changes: into.toBytes() };
  }

  private append({ partition, store, cause }: Write): void {
    const { events } = this;
    const sequence = ++this.sequences[partition];
    const key = utf8Bytes(`${partition}:${sequence}`);
    if (cause === 'set') {
      events.begin(EVENT_KINDS.entrySet, 0, store, partition, sequence);
      encodeEntryBody(events.writer, 0, VALUE_TYPE.STRING, 0, key, 0, key.length, key, 0, key.length);
      events.end();
      writeChangeNote(events, store, partition, ++this.sequences[partition], new Uint8Array(16).fill(7), key);
    } else if (cause === 'cleared') events.shardCleared(store, partition, sequence, 255);
    else if (cause === 'expire') events.entryExpirySet(store, partition, sequence, 0, 5, key, 0, key.length);
    else events.entryRemoved(store, partition, sequence, cause, 0, key, 0, key.length);
  }
}

function changesOf(bytes: Uint8Array) {
  const reader = new ChangeReader();
  reader.open(bytes);
  const found: ReturnType<typeof readableChange>[] = [];
  while (reader.advance()) found.push(readableChange(reader, 's'));
  return found;
}

describe('change feeds', () => {
  it('deliver each committed change of the store once, in id order, and in log order within each partition', () => {
    fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.nat(1), fc.array(WRITE, { minLength: 1, maxLength: 8 }), fc.nat(2)), { maxLength: 20 }),
        fc.integer({ min: 1, max: 600 }),
        (turns, maxBytes) => {
          const sequences = Array.from({ length: PARTITIONS }, () => 0);
          // Each partition belongs to one of the two nodes. Both clocks advance together.
          const nodes = [new Node(sequences), new Node(sequences)];
          const expected: string[] = [];
          let [wallMs, logical] = [1_000, 0];
          for (const [at, writes, step] of turns) {
            logical = step === 0 ? logical + 1 : 0;
            wallMs += step;
            const own = writes.map((write) => ({ ...write, partition: (write.partition & ~1) | at }));
            const before = [...sequences];
            nodes[at].turn(own, wallMs, logical);
            for (const { partition, store, cause } of own) {
              const sequence = ++before[partition];
              if (cause === 'set') before[partition]++;
              if (store === FED) expected.push(`${partition}:${sequence} ${cause}`);
            }
          }
          for (const node of nodes) node.commit();
          const seen: ReturnType<typeof readableChange>[] = [];
          let after = FIRST_ID;
          for (;;) {
            const answers = new Map(nodes.map((node, at) => [`n${at}`, node.answer(after, maxBytes, wallMs + 2)]));
            const merged = mergeAnswers(answers, after);
            if (!merged.ok) throw new Error('nothing was trimmed');
            seen.push(...changesOf(merged.changes));
            if (compareIds(merged.upTo, after) === 0) break;
            after = merged.upTo;
          }
          const ids = seen.map(({ id }) => parseId(id)!);
          expect(ids.every((id, at) => at === 0 || compareIds(ids[at - 1], id) < 0)).toBe(true);
          const named = seen.map(({ partition, sequence, cause }) => `${partition}:${sequence} ${cause}`);
          expect(named.toSorted()).toEqual(expected.toSorted());
          for (let partition = 0; partition < PARTITIONS; partition++) {
            const ofPartition = (list: readonly string[]): string[] =>
              list.filter((each) => each.startsWith(`${partition}:`));
            expect(ofPartition(named)).toEqual(ofPartition(expected));
          }
          for (const change of seen.filter(({ cause }) => cause === 'set')) {
            expect([change.key, change.value, change.old_value]).toEqual(Array(3).fill(change.key));
            expect(change.trace_id).toBe('07'.repeat(16));
          }
        },
      ),
      { numRuns: 200 },
    );
  });

  it('read only complete changes from arbitrary bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        const reader = new ChangeReader();
        reader.open(bytes);
        try {
          while (reader.advance()) latin1Text(bytes, reader.keyOffset, reader.keyLength);
        } catch (error) {
          expect((error as Error).name).toBe('DecodeError');
        }
      }),
    );
  });
});
