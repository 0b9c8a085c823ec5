/** Rows of a history are altered, removed or set back. Reads are right or fail, and the damage is repaired or reported. */
import { LOSS_CAUSES, rangeOf } from '#libs/data/history';
import type { OrderedEntry, OrderedStore } from '#libs/foundation/ports';
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../../test/support/long-run.js';
import { HistoryRig, text } from '../history-rig.support.spec.js';
import { HOUR, JoinedCluster, KEYS } from '../joined-cluster.support.spec.js';
import { asUnchecked } from '../old-histories.support.spec.js';

const KINDS = ['store', 'shard', 'cleared', 'page', 'block', 'mark', 'value'] as const;
const DAMAGES = ['value', 'key', 'missing'] as const;
const SEEDS = Array.from({ length: explorationSize({ short: 1, long: 20 }) }, (_, i) => i + 1);
const valueOf = (key: string, round: number) => `${key} ${round} `.padEnd(key === 'key7' ? 70_000 : 1_000, 'x');

function rowsOf(bench, store: OrderedStore, kind): readonly OrderedEntry[] {
  let rows: readonly OrderedEntry[] = [];
  store.read(rangeOf(kind), { maxEntries: 1e9, maxBytes: 1e9 }, (_error, entries) => (rows = entries));
  bench.network.settle();
  return rows;
}

function damage(bench, store: OrderedStore, { kind, how, seed = 1 }): void {
  const rng = new SeededRng(seed);
  const rows = rowsOf(bench, store, kind);
  const { key, value } = rows[rng.nextU32() % rows.length];
  const flipped = (bytes: Uint8Array) => {
    const at = rng.nextU32() % bytes.length;
    return bytes.with(at, bytes[at] ^ (1 << (rng.nextU32() % 8)));
  };
  const writes = [{ key, value: how === 'value' ? flipped(value) : undefined }];
  store.apply(how === 'key' ? [...writes, { key: flipped(key), value }] : writes, () => undefined);
  bench.network.settle();
}

const historyAt = (bench, node = 's1') => bench.hosts.get(node).nodeStores.entryHistory;
const reportAt = (bench, node = 's1') => historyAt(bench, node).report(bench.hosts.get(node).stores.get(0));

function pack(bench, node = 's1'): void {
  const { historyIndex } = historyAt(bench, node);
  for (const shard of historyIndex.stores.get(0).shards) historyIndex.recent.pack(shard);
  bench.network.settle();
}

/** Has rows of every kind. */
function filledRig() {
  const rig = new HistoryRig({ historyMs: 24 * HOUR });
  const times = [0, 1, 2].map((round) => {
    if (round === 1) rig.clear('flushall');
    if (round === 2) pack(rig.bench);
    rig.run(KEYS.map((key) => ['set', key, valueOf(key, round)]));
    rig.bench.time.advance(200);
    return rig.nowMs - 10;
  });
  /** Returns the prefixes of the errors. Every other reply must be right. */
  const errors = () => {
    const found = times.flatMap((ms, round) =>
      rig.run(KEYS.map((key) => ['getat', key, `${ms}`])).filter((reply, i) => reply !== text(valueOf(KEYS[i], round))),
    );
    expect(found.filter((reply) => !reply.startsWith('-'))).toEqual([]);
    return [...new Set(found.map((reply) => reply.split(' ')[0]))];
  };
  return { rig, times, errors };
}

const scans = (rig: HistoryRig, ...options: string[]) =>
  [0, 1].map((partition) => rig.at(partition, ['hc.changes', `${partition * 2 ** 39}`, '-', '10', 'none', ...options]));

describe('a node without replicas', () => {
  const cases = SEEDS.flatMap((seed) => KINDS.flatMap((kind) => DAMAGES.map((how) => ({ kind, how, seed }))));

  // This seed turns the mark into a row that marks garbage.
  if (!SEEDS.includes(13)) cases.push({ kind: 'mark', how: 'key', seed: 13 });

  it.each(cases)('reports a $kind row with damage "$how" (seed $seed), and keeps recording', (each) => {
    const { rig, times, errors } = filledRig();
    damage(rig.bench, rig.store, each);
    rig.kill();
    errors();
    rig.bench.time.advance(3_000);
    expect(errors()).toEqual(['-TRIMMED']);
    expect(reportAt(rig.bench)).toMatchObject({
      history_loss_code: LOSS_CAUSES.damaged.code,
      history_damaged_shards: 0,
    });
    expect(rig.bench.logger.matching(/has lost the versions before .*: its files were damaged/)).not.toEqual([]);
    expect(scans(rig, 'from', `${times[0]}`)).toContainEqual(expect.stringMatching(/^-TRIMMED .*were damaged/));
    const beforeMs = rig.nowMs;
    rig.bench.time.advance(10);
    rig.clear('flushall');
    rig.bench.time.advance(200);
    rig.kill();
    expect(reportAt(rig.bench).history_lost_shards).toBeGreaterThan(0);
    expect(rig.restore(beforeMs)).toEqual([KEYS.length, 0, 0, 0]);
  });

  it('notices a lost batch, and loses only the partition that it concerned', () => {
    const { rig, errors } = filledRig();
    const { store } = rig;
    const { apply } = store;
    store.apply = (_writes, done) => apply.call(store, [], done);
    rig.one('del', 'key1');
    rig.bench.time.advance(200);
    store.apply = apply;
    rig.run(KEYS.map((key) => ['set', `other ${key}`, '1']));
    rig.bench.time.advance(200);
    rig.kill();
    expect(errors()).toEqual(['-TRIMMED']);
    expect(reportAt(rig.bench).history_lost_shards).toBe(1);
  });

  it('finds damage that nobody reads, and rewrites the rows that it has in memory', () => {
    const { rig } = filledRig();
    for (const kind of ['page', 'block', 'shard', 'cleared']) damage(rig.bench, rig.store, { kind, how: 'value' });
    rig.bench.time.freeze(HOUR);
    rig.bench.time.advance(3_000);
    expect(reportAt(rig.bench).history_lost_shards).toBe(1);
    rig.kill();
    expect(reportAt(rig.bench).history_lost_shards).toBe(1);
  });

  it('discards nothing for errors of the disk that pass', () => {
    const { rig, errors } = filledRig();
    rig.fault = (operation) => (operation === 'read' ? 'io' : undefined);
    expect(errors()).toEqual(['-IOERR']);
    rig.bench.time.advance(8_000);
    expect(reportAt(rig.bench).history_damaged_shards).toBe(2);
    rig.kill();
    expect(errors()).toEqual(['-IOERR']);
    expect(reportAt(rig.bench).history_failing_nodes).toBe(1);
    rig.fault = () => undefined;
    rig.bench.time.advance(2_000);
    expect(errors()).toEqual([]);
  });

  it.each(['page', 'value'])('gives checksums to a %s of an old history', (kind) => {
    const { rig, errors } = filledRig();
    rig.rewrite(asUnchecked);
    expect(rowsOf(rig.bench, rig.store, 'mark')[0].value).toHaveLength(24);
    rig.kill();
    expect(errors()).toEqual([]);
    rig.bench.time.advance(3_000);
    rig.kill();
    rig.bench.time.advance(1_000);
    expect(errors()).toEqual([]);
    damage(rig.bench, rig.store, { kind, how: 'value' });
    rig.kill();
    rig.bench.time.advance(3_000);
    expect(errors()).toEqual(['-TRIMMED']);
  });

  it('delays no plain command for a history that does not open, or whose reads hang', () => {
    const { rig } = filledRig();
    rig.store.read = () => undefined;
    expect([rig.one('history', 'key1'), rig.one('set', 'key1', '1'), rig.one('get', 'key1')]).toEqual([
      'no reply',
      '+OK\r\n',
      text('1'),
    ]);
    rig.fault = (operation) => (operation === 'open' ? 'io' : undefined);
    rig.kill();
    expect([rig.one('history', 'key1'), rig.one('get', 'key1')]).toEqual([
      expect.stringMatching(/^-IOERR /),
      text('1'),
    ]);
  });

  it('counts neither its start nor its retention as a loss', () => {
    const { rig } = filledRig();
    const empty = ['*1\r\n$-1\r\n', '*1\r\n$-1\r\n'];
    expect(scans(rig, 'from', '-2d')).toEqual(empty);
    rig.bench.time.freeze(26 * HOUR);
    rig.bench.time.advance(3_000);
    expect(scans(rig, 'from', '-2d')).toEqual(empty);
    expect(rig.bench.logger.matching(/has lost/)).toEqual([]);
  });
});

describe('a node with replicas', () => {
  function filledCluster() {
    const rig = new JoinedCluster();
    const filledMs = rig.fill();
    const expected = rig.at(filledMs);
    rig.wait(200);
    pack(rig.bench);
    rig.run(['set', 'large', 'x'.repeat(70_000)]);
    rig.wait(200);
    return { rig, filledMs, expected, store: rig.opened.get('s1')!.at(-1)! };
  }

  it.each(['page', 'block', 'mark'])('repairs a damaged %s from another owner', (kind) => {
    const { rig, filledMs, expected, store } = filledCluster();
    damage(rig.bench, store, { kind, how: 'value' });
    rig.bench.kill('s1');
    rig.start('s1');
    rig.own(['s1', 's2']);
    rig.wait(3_000);
    expect(rig.at(filledMs)).toEqual(expected);
    expect(reportAt(rig.bench)).toMatchObject({ history_damaged_shards: 0, history_lost_shards: 0 });
    expect(reportAt(rig.bench).history_repairs).toBeGreaterThan(0);
    expect(rig.bench.logger.matching(/was repaired from another owner/)).not.toEqual([]);
  });

  it('keeps the rest of a damaged history until another owner answers', () => {
    const { rig, filledMs, expected, store } = filledCluster();
    rig.answer('no-responders');
    damage(rig.bench, store, { kind: 'page', how: 'missing' });
    historyAt(rig.bench).checker.checkAll();
    rig.wait(45_000);
    expect(reportAt(rig.bench).history_damaged_shards).toBe(1);
    const others = rig.at(filledMs).filter((reply, i) => reply !== expected[i]);
    expect(others.length).toBeLessThan(5);
    expect(others.filter((reply) => !reply.startsWith('-TRYAGAIN'))).toEqual([]);
    rig.answer('deliver');
    rig.wait(12_000);
    expect(rig.at(filledMs)).toEqual(expected);
    expect(reportAt(rig.bench)).toMatchObject({ history_damaged_shards: 0, history_repairs: 1 });
  });
});
