import fc from 'fast-check';
import { ALL_COMMANDS, CommandTable } from '#libs/commands';
import type { PrefetchBatch } from '#libs/data/engine';
import { ByteWriter, DecodeError, latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import { appendOperation, beginOperationsFrame, finishOperationsFrame, OperationsReader } from '#libs/protocol/wire';
import { STORAGE_DEFAULTS } from '../context/options.js';
import { KeptReplies } from '../stores/kept-replies.js';
import { UnloggedReplies } from '../stores/unlogged-replies.js';
import { FrameCalls } from './frame-calls.js';
import { oneNode, type TestOperation } from '../storage-bench.support.spec.js';

const MIN_STORE_BYTES = 1000;
const commands = new CommandTable(ALL_COMMANDS);

/** Stands for a store's engine and writes down which keys it was told to load: `partition/database/key`. */
class RecordingEngine {
  readonly partitionCount = 4;
  usedBytes = MIN_STORE_BYTES;
  readonly batches: string[][] = [];

  prefetch({ count, partitions, databases, keyOffsets, keyLengths }: PrefetchBatch, buffer: Uint8Array): void {
    this.batches.push(
      Array.from(
        { length: count },
        (_, i) => `${partitions[i]}/${databases[i]}/${latin1Text(buffer, keyOffsets[i], keyLengths[i])}`,
      ),
    );
  }
}

interface Operation {
  readonly bytes: Uint8Array;
  readonly name?: string;
  readonly partition?: number;
  readonly storeId?: number;
  readonly multi?: boolean;
}

const command = (...words: string[]): Operation => ({ bytes: encodeCommand(words), name: words[0] });

function frameOf(operations: readonly Operation[]): Uint8Array {
  const writer = new ByteWriter();
  beginOperationsFrame(writer);
  operations.forEach(({ bytes, name = 'get', partition = 1, storeId = 0, multi = false }, i) => {
    const fields = {
      commandId: commands.byName(name).id,
      flags: 0,
      database: 2,
      storeId,
      trace: undefined,
      buffer: bytes,
      offset: 0,
    };
    const routes = multi ? [{ partition: 2, epoch: 1, generation: 0 }] : [];
    appendOperation(writer, { ...fields, length: bytes.length }, i, partition, 1, 0, 100, routes);
  });
  finishOperationsFrame(writer, 1, 1, 1, operations.length);
  return writer.toBytes();
}

function open(frame: Uint8Array, lookAheadOperations: number, engine: RecordingEngine): FrameCalls {
  const store = {
    engine,
    keptReplies: new KeptReplies(),
    unloggedReplies: new UnloggedReplies(),
    partitionOf: (_buffer, _offset, length) => length,
  };
  const options = { ...STORAGE_DEFAULTS, lookAheadOperations, lookAheadStoreBytes: MIN_STORE_BYTES };
  const calls = new FrameCalls({ commands, options, stores: new Map([[0, store]]) });
  const reader = new OperationsReader();
  reader.open(frame);
  calls.begin(reader);
  return calls;
}

/** Returns the batches that are loaded while the calls of a frame are taken. */
function batchesOf(operations: readonly Operation[], window = 8, usedBytes = MIN_STORE_BYTES): string[][] {
  const engine = new RecordingEngine();
  engine.usedBytes = usedBytes;
  const calls = open(frameOf(operations), window, engine);
  const ids = [];
  for (let call = calls.next(); call !== undefined; call = calls.next()) ids.push(call.operationId);
  expect(ids).toEqual([...operations.keys()]);
  return engine.batches;
}

describe('looking ahead', () => {
  it('has the keys of the next operations loaded, window by window', () => {
    const operations = ['a', 'bb', 'c', 'd', 'e', 'f', 'g', 'h'].map((key) => command('GET', key));
    expect(batchesOf(operations, 3)).toEqual([
      ['1/2/a', '1/2/bb', '1/2/c'],
      ['1/2/d', '1/2/e', '1/2/f'],
      ['1/2/g', '1/2/h'],
    ]);
  });

  it('loads a key once for consecutive commands', () => {
    expect(batchesOf([...'aaabbbaa'].map((key) => command('GET', key)))).toEqual([['1/2/a', '1/2/b', '1/2/a']]);
  });

  it('leaves alone small frames, small stores, and everything where it is off', () => {
    const eight = Array<Operation>(8).fill(command('GET', 'a'));
    expect(batchesOf(eight)).toHaveLength(1);
    expect(batchesOf(eight.slice(1))).toEqual([]);
    expect(batchesOf(eight, 8, MIN_STORE_BYTES - 1)).toEqual([]);
    expect(batchesOf(eight, 0)).toEqual([]);
  });

  it('passes over what has no plain key of a served kind', () => {
    const odd: Operation[] = [
      command('PING'),
      { bytes: utf8Bytes('GET inline\r\n') },
      { bytes: utf8Bytes('*2\r\n$3\r\nGET\r\n$9\r\nshort\r\n') },
      { bytes: utf8Bytes('*2\r\n$3\r\nGET\r\n$-1\r\n') },
      { bytes: utf8Bytes('*2\r\n$99999999\r\nGET\r\n') },
      { bytes: utf8Bytes('*2\r\n$3\r\nGET\r\n') },
      { bytes: utf8Bytes('*') },
      command('GET', 'k'.repeat(129)),
      { ...command('GET', 'elsewhere'), partition: 4 },
      command('SET', 'k', 'v'),
      { ...command('GET', 'other'), storeId: 1 },
    ];
    expect(batchesOf(odd, 16)).toEqual([['1/2/k']]);
  });

  it('loads every key of a command, in its own partition', () => {
    const mset = { ...command('MSET', 'a', 'x', 'bb', 'y'), multi: true };
    expect(batchesOf(Array(7).fill(mset), 16)).toEqual([Array(7).fill(['1/2/a', '2/2/bb']).flat()]);
  });

  it('hands out the calls before the place where a frame is malformed, and then throws', () => {
    const engine = new RecordingEngine();
    const calls = open(frameOf([...'abcdefgh'].map((key) => command('GET', key))).slice(0, -5), 8, engine);
    for (let i = 0; i < 7; i++) expect(calls.next().operationId).toBe(i);
    expect(() => calls.next()).toThrow(DecodeError);
    expect(engine.batches).toEqual([[...'abcdefg'].map((key) => `1/2/${key}`)]);
  });

  it('changes no reply, whatever the bytes', () => {
    const [plain, ahead] = [0, 5].map((lookAheadOperations) =>
      oneNode({ lookAheadOperations, lookAheadStoreBytes: 0 }),
    );
    const key = fc.constantFrom('a', 'b', 'c', 'x'.repeat(200));
    const sane = fc.oneof(
      key.map((k): TestOperation => ({ command: ['get', k] })),
      fc.tuple(key, fc.string()).map(([k, value]): TestOperation => ({ command: ['set', k, value] })),
      key.map((k): TestOperation => ({ command: ['del', k] })),
    );
    fc.assert(
      fc.property(fc.array(sane, { maxLength: 30 }), (operations) => {
        expect(ahead.gateway.call(...operations)).toEqual(plain.gateway.call(...operations));
      }),
    );
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (noise) => {
        for (const { gateway, network } of [plain, ahead]) {
          const frame = gateway.encode(Array<TestOperation>(9).fill({ command: ['get', 'a'] }));
          frame.set(noise, frame.length - noise.length);
          gateway.publish(frame);
          network.settle();
        }
        expect(ahead.gateway.replies).toEqual(plain.gateway.replies);
      }),
    );
  });
});
