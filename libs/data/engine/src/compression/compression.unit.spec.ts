import { mock } from 'node:test';
import { ByteWriter, DecodeError, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { PolicyRun, type RunOptions, START_MS } from '../eviction/policy-run.support.spec.js';
import { POLICY_NAMES } from '../eviction/registry.js';
import { EntryView } from '../records/entry-view.js';
import { COMPRESSED_TYPE, encodeEntryBody, EntryHeader, parseEntryBody } from '../records/record.js';
import { compressAll, dictionaryBytesOf, noiseOf, textOf } from './compression.support.spec.js';

const keysOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `k${i}`);
const valueOf = (view: EntryView): string => latin1Text(view.buffer, view.valueOffset, view.valueLength);
const plainOf = (run: PolicyRun) => run.engine.compression!['plain'];

function runOf(options: Partial<RunOptions> = {}): PolicyRun {
  const defaults = { partitions: 1, limitBytes: 1 << 24, segmentBytes: 65_536, policy: { name: 'sieve' } } as const;
  return new PolicyRun({ ...defaults, compression: 'on', ...options });
}

function viewOf(run: PolicyRun, key: string, how: 'read' | 'readHead' | 'readStored' = 'read'): EntryView {
  const view = new EntryView();
  run.engine[how](run.find(key), view);
  return view;
}

/** Returns a run in which the key `k199` is compressed with a dictionary. */
function runWithDictionary(): PolicyRun {
  const run = runOf();
  keysOf(200).forEach((key, i) => run.set(key, textOf(200, i)));
  compressAll(run.engine);
  expect(viewOf(run, 'k199', 'readStored').dictionary).toBeGreaterThan(0);
  return run;
}

function storedOf(run: PolicyRun, key: string) {
  const view = new EntryView();
  const { bytes } = run.engine.readStored(run.find(key), view)!;
  return { body: view.buffer.slice(view.bodyOffset, view.bodyOffset + view.bodyLength), bytes };
}

describe('compressing an entry', () => {
  // The other policies divide their queues by bytes, so the sizes of the entries are part of their order.
  const ordered = POLICY_NAMES.filter((name) => name !== 's3-fifo' && name !== 'w-tinylfu');

  it.each(POLICY_NAMES)('keeps its times, uses and reported size under %s', (name) => {
    const [plain, compressed] = (['off', 'on'] as const).map((compression) => {
      const run = runOf({ compression, policy: { name }, keepsTimes: true });
      const keys = keysOf(120);
      keys.forEach((key, i) => {
        run.nowMs += 1_500;
        run.set(key, textOf(i === 7 ? 65_536 : 64 + ((i * 97) % 1_500), i), i % 4 ? START_MS + 1e7 - i * 1_000 : 0);
        run.get(keys[(i * 7) % (i + 1)]);
      });
      compressAll(run.engine);
      expect(run.engine.stats().compressedEntries > 100).toBe(compression === 'on');
      run.checkContents();
      const entries = keys.map((key) => {
        const ref = run.find(key);
        return [run.idleSinceMs(key), run.engine.frequencyOf(ref), run.engine.bytesOf(ref)];
      });
      const victims: string[] = [];
      for (let calls = 0; calls < 200; calls++) victims.push(...run.evict(1));
      run.finish();
      return { entries, victims: ordered.includes(name) ? victims : victims.toSorted() };
    });
    expect(compressed).toEqual(plain);
  });

  it('leaves out short values, long values and noise', () => {
    const run = runOf();
    const values = ['v'.repeat(63), 'v'.repeat(64), 'v'.repeat(65_536), 'v'.repeat(65_537), noiseOf(500)];
    values.forEach((value, i) => run.set(`k${i}`, value));
    compressAll(run.engine);
    expect(keysOf(5).map((key) => viewOf(run, key).isCompressed)).toEqual([false, true, true, false, false]);
    run.checkContents();
  });

  it.each([
    [false, 4],
    [true, 1],
  ])('with finishesShards %s, begins in %i of four shards', (finishesShards, shards) => {
    const run = runOf({ partitions: 4 });
    const { engine } = run;
    keysOf(200).forEach((key, i) => run.set(key, textOf(200, i)));
    engine.compression!.finishesShards = finishesShards;
    for (let steps = 0; steps < 8; steps++) engine.compress(100);
    const [begun, view] = [new Set<number>(), new EntryView()];
    for (let partition = 0; partition < 4; partition++)
      engine.forEach(partition, (ref) => void (engine.readStored(ref, view) && begun.add(partition)));
    expect(begun.size).toBe(shards);
    compressAll(engine);
    expect(engine.stats().compressedEntries).toBe(200);
  });

  it.each([undefined, 8])('examines each record once while pages are cleaned and freed (%s pages)', (shardPages) => {
    const run = runOf({ partitions: 2, segmentBytes: 4_096, shardPages });
    const { engine } = run;
    const examined = new Map<string, number>();
    const compressor = engine.compression!['compressor'];
    const compress = compressor.compress.bind(compressor);
    mock.method(compressor, 'compress', (buffer: Uint8Array, header: EntryHeader) => {
      const key = latin1Text(buffer, header.keyOffset, header.keyLength);
      examined.set(key, (examined.get(key) ?? 0) + 1);
      return compress(buffer, header);
    });
    keysOf(1_200).forEach((key, i) => {
      expect(run.set(key, (i % 3 ? noiseOf : textOf)(70 + ((i * 31) % 300), i))).toBe(true);
      if (i % 2) run.remove(`k${(i * 7_919) % (i + 1)}`);
      if (i % 200 === 199) for (let j = i - 90; j < i - 20; j++) run.remove(`k${j}`);
      if (i % 3 === 0) engine.compress(i % 150);
      if (i % 17 === 0) engine.reclaim(3, 64);
      if (i % 101 === 0) while (engine.compact());
    });
    compressAll(engine);
    expect([...run.model.keys()].filter((key) => examined.get(key) !== 1)).toEqual([]);
    run.checkContents();
  });
});

describe('reading compressed entries', () => {
  it('keeps every view of a turn valid, even if the ring wraps', () => {
    const run = runOf({ compression: 'always' });
    const keys = keysOf(30);
    keys.forEach((key, i) => run.set(key, textOf(60_000, i)));
    for (let turn = 0; turn < 3; turn++) {
      plainOf(run).endTurn();
      const order = turn === 1 ? keys.toReversed() : keys;
      const views = order.map((key) => viewOf(run, key));
      expect(order.filter((key, i) => valueOf(views[i]) !== run.model.get(key)!.value)).toEqual([]);
    }
  });

  it('decompresses a value once until it changes', () => {
    const run = runOf({ compression: 'always' });
    for (const value of ['a'.repeat(100), 'b'.repeat(100)]) {
      run.set('k0', value);
      expect([valueOf(viewOf(run, 'k0')), valueOf(viewOf(run, 'k0'))]).toEqual([value, value]);
    }
    expect(plainOf(run).decompressions).toBe(2);
  });

  it('decompresses a value once although its page is cleaned', () => {
    const run = runOf({ compression: 'always' });
    keysOf(50).forEach((key, i) => run.set(key, textOf(200, i)));
    const [ref, value] = [run.find('k49'), valueOf(viewOf(run, 'k49'))];
    for (const key of keysOf(45)) run.remove(key);
    run.engine.reclaim(3, 64);
    expect(run.find('k49')).not.toBe(ref);
    expect([valueOf(viewOf(run, 'k49')), plainOf(run).decompressions]).toEqual([value, 1]);
  });

  it('decompresses nothing for a head, a size, an expiry, a new policy or a removal', () => {
    const run = runWithDictionary();
    expect(viewOf(run, 'k199', 'readHead')).toMatchObject({ valueLength: 200, isCompressed: true });
    run.engine.bytesOf(run.find('k199'));
    for (const expiresAtMs of [START_MS + 1, START_MS + 2, 0]) run.expire('k199', expiresAtMs);
    run.changePolicy({ name: 'lru' }, false);
    compressAll(run.engine);
    run.remove('k198');
    expect(plainOf(run).decompressions).toBe(0);
    run.checkContents();
  });
});

describe('compressed bodies', () => {
  it('are rejected if they arrive from outside', () => {
    const run = runWithDictionary();
    const { body } = storedOf(run, 'k199');
    expect(() => parseEntryBody(body, 0, body.length, new EntryHeader())).toThrow(DecodeError);
    expect(() => run.engine.applySet(0, 1, body, 0, body.length)).toThrow(DecodeError);
    expect(() => run.engine.applyKept(0, 1, body, 0, body.length)).toThrow(DecodeError);
    run.checkContents();
  });

  it.each([
    ['is plain', 0, 100],
    ['has no room for its trailer', COMPRESSED_TYPE, 2],
  ])('are rejected in a checkpoint if one %s', (_, type, length) => {
    const { engine } = runOf();
    const writer = new ByteWriter();
    encodeEntryBody(writer, 0, type, 0, latin1Bytes('k0'), 0, 2, new Uint8Array(length), 0, length);
    const dictionary = engine.compression!.load(new Uint8Array(0));
    expect(() => engine.applyCompressed(0, 1, writer.toBytes(), dictionary, 0)).toThrow(DecodeError);
    expect(engine.count(0)).toBe(0);
  });

  it.each([0, 254, 255])('load from a checkpoint while %i dictionary numbers are taken', (taken) => {
    const { body, bytes } = storedOf(runWithDictionary(), 'k199');
    const run = runOf();
    const { engine } = run;
    for (let i = 0; i < taken; i++) engine['entries'].dictionaries.retain(plainOf(run).dictionary(new Uint8Array(1)));
    expect(engine.applyCompressed(0, 77, body, engine.compression!.load(bytes), 0)).toBe(true);
    const view = viewOf(run, 'k199');
    expect([valueOf(view), view.version, view.isCompressed]).toEqual([textOf(200, 199), 77, taken < 255]);
    run.remove('k199');
    expect(dictionaryBytesOf(engine)).toBe(taken);
  });
});

describe('a renewal of the dictionaries', () => {
  it.each(['on', 'off'] as const)('leaves no entry with an old one, if compression is then %s', (mode) => {
    const run = runWithDictionary();
    const dictionariesOf = () => keysOf(200).map((key) => run.engine.readStored(run.find(key), new EntryView()));
    const old = new Set(dictionariesOf().filter((dictionary) => dictionary?.bytes.length));
    run.engine.compression!.setMode(mode);
    run.engine.compression!.renew();
    compressAll(run.engine);
    expect(dictionariesOf().filter((dictionary) => old.has(dictionary))).toEqual([]);
    expect([...old].filter((dictionary) => dictionary!.users > 0)).toEqual([]);
    run.checkContents();
    run.finish();
  });

  it.each(['session', 'lru'] as const)('is no use of the entries that it lengthens under %s', (name) => {
    const run = runOf({ partitions: 2, policy: { name }, keepsTimes: true });
    const keys = keysOf(200);
    keys.forEach((key, i) => {
      run.nowMs += 1_000;
      run.set(key, textOf(200, i));
    });
    compressAll(run.engine);
    const before = keys.map((key) => run.idleSinceMs(key));
    run.engine.compression!.renew();
    compressAll(run.engine);
    expect(keys.map((key) => run.idleSinceMs(key))).toEqual(before);
    run.checkContents();
    expect(run.evict(200)).toEqual(keys);
  });

  it('never needs much more memory for values that shrink only with a dictionary', () => {
    const run = runOf();
    const { engine } = run;
    const token = btoa(noiseOf(96));
    keysOf(160).forEach((key, i) => run.set(key, `${token}${i}`));
    compressAll(engine);
    // These were compressed before there was a dictionary.
    for (const key of keysOf(80)) run.remove(key);
    const { savedBytes } = engine;
    let leastBytes = savedBytes;
    for (engine.compression!.renew(); engine.compression!.isRenewing; engine.compress(100))
      leastBytes = Math.min(leastBytes, engine.savedBytes);
    expect(savedBytes).toBeGreaterThan(80 * 96);
    expect(Math.min(leastBytes, engine.savedBytes)).toBeGreaterThan(0.95 * savedBytes);
    run.checkContents();
  });

  it('leaves plain values until the store may save more', () => {
    const run = runWithDictionary();
    const compression = run.engine.compression!;
    const { targetBytes } = compression;
    run.set('k200', textOf(2_000));
    // The longer record moves behind the plain one, so the renewal must pass that.
    run.engine.applyExpiry(0, run.find('k199'), 1, run.nowMs + 60_000);
    compression.targetBytes = 1;
    compression.renew();
    compressAll(run.engine);
    expect(viewOf(run, 'k200').isCompressed).toBe(false);
    compression.targetBytes = targetBytes;
    compressAll(run.engine);
    expect(viewOf(run, 'k200').isCompressed).toBe(true);
  });

  it('also replaces a dictionary that a checkpoint uses again after it was freed', () => {
    const { body, bytes } = storedOf(runWithDictionary(), 'k199');
    const run = runOf();
    const { engine } = run;
    const dictionary = engine.compression!.load(bytes);
    engine.applyCompressed(0, 1, body, dictionary, 0);
    engine.compression!.renew();
    run.remove('k199');
    engine.applyCompressed(0, 1, body, dictionary, 0);
    expect(engine.compression!.isRenewing).toBe(true);
    compressAll(engine);
    expect([dictionary.users, valueOf(viewOf(run, 'k199'))]).toEqual([0, textOf(200, 199)]);
  });
});
