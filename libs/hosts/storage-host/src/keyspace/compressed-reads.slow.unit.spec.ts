// Commands that read more compressed values in one turn than the ring of plain values holds.
import { mock } from 'node:test';
import type { EntryView } from '#libs/data/engine';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';
import { execute, item, operation } from '../transactions/transaction-requests.support.spec.js';

/** The ring of a node of this size has four slabs, or 1 MiB. */
const NODE_BYTES = 8 * MIB;
const RING_SLABS = 4;
const IDS = Array.from({ length: 500 }, (_, i) => `${i}`);
const names = (prefix: string): string[] => IDS.map((id) => `${prefix}:${id}`);
const valueOf = (id: string): string => `<${id}>`.repeat(1_200).slice(0, 3_500);

function filledNode(write: (id: string) => string[]) {
  const bench = new StorageBench(1);
  bench.codec = DEFLATE_CODEC;
  bench.stores = [{ ...DEFAULT_STORE, policy: 'noeviction', memoryLimitBytes: 0 }];
  const host = bench.node('s1', { compression: 'always', nodeMemoryBytes: NODE_BYTES });
  bench.publishTable();
  const gateway = bench.gateway();
  gateway.call(...IDS.map(write), ['rpush', 'ids', ...IDS, ...IDS]);
  const { engine } = host.stores.get(0)!;
  expect(engine.stats().compressedEntries).toBeGreaterThanOrEqual(IDS.length);
  const compression = engine.compression!;
  const expand = compression.expand.bind(compression);
  const slabs = new Set<Uint8Array>();
  mock.method(compression, 'expand', (view: EntryView) => {
    expand(view);
    slabs.add(view.buffer);
  });
  return { gateway, slabs };
}

const string = (id: string): string[] => ['set', `k:${id}`, valueOf(id)];
const set = (id: string): string[] => ['sadd', `k:${id}`, valueOf(id)];
const TWICE = [...names('k'), ...names('k')];

describe('a turn that reads many compressed values', () => {
  it.each([
    ['a transaction', string, operation(0, execute(...TWICE.map((key) => item('getrange', key, '0', '4'))))],
    ['a transaction on sets', set, operation(0, execute(...TWICE.map((key) => item('sismember', key, 'x'))))],
    ['MGET', string, ['mget', ...TWICE]],
    ['SORT', (id: string) => ['hset', `k:${id}`, 'n', id, 'text', valueOf(id)], ['sort', 'ids', 'by', 'k:*->n']],
    ['JSON.MGET', (id: string) => ['json.set', `k:${id}`, '$', `["${valueOf(id)}"]`], ['json.mget', ...TWICE, '$.x']],
  ])('reuses the ring in %s', (_, write, read) => {
    const { gateway, slabs } = filledNode(write);
    expect(gateway.call(read)[0]).not.toMatch(/^-/);
    expect(slabs.size).toBeGreaterThanOrEqual(RING_SLABS);
    // The first collections of a command stay valid, and they span two slabs at most.
    expect(slabs.size).toBeLessThanOrEqual(RING_SLABS + 2);
  });

  it('keeps all sources of a union, and reuses their memory for the next one', () => {
    const { gateway, slabs } = filledNode(set);
    const replies = gateway.call(...Array.from({ length: 4 }, () => ['sunion', ...names('k')]));
    for (const reply of replies) expect(reply.match(/<.*/g)?.toSorted()).toEqual(IDS.map(valueOf).toSorted());
    // The sources fill seven slabs, and a part of another one.
    expect(slabs.size).toBeLessThanOrEqual(9);
  });

  it('changes every document of a JSON.MSET', () => {
    const documentOf = (id: string, first: string, last: string): string =>
      JSON.stringify([first, ...(valueOf(id).match(/.{100}/g) ?? []).slice(0, 30), last]);
    const { gateway } = filledNode((id) => ['json.set', `k:${id}`, '$', documentOf(id, 'a', 'a')]);
    const triples = TWICE.flatMap((key, i) => [key, i < IDS.length ? '$[0]' : '$[-1]', '"b"']);
    const [written, read] = gateway.call(['json.mset', ...triples], ['json.mget', ...names('k'), '.']);
    expect(written).toBe('+OK\r\n');
    expect(read.match(/\[.*/g)).toEqual(IDS.map((id) => documentOf(id, 'b', 'b')));
  });

  it('replies to XREAD with the entries of every stream', () => {
    const { gateway, slabs } = filledNode((id) => ['xadd', `k:${id}`, '1-1', 'f', valueOf(id)]);
    const [reply] = gateway.call(['xread', 'streams', ...names('k'), ...IDS.map(() => '0')]);
    expect(reply.match(/<.*/g)).toEqual(IDS.map(valueOf));
    expect(slabs.size).toBeLessThanOrEqual(RING_SLABS + 2);
  });
});
