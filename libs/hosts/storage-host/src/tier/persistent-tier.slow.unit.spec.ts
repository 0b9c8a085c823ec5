/** What a tiered store reads, writes and deletes on its disk. */
import { errorText } from '#libs/foundation/kernel';
import { entries, NIL, OK, text, TIERED, tieredStore, TierRig } from './tier-rig.support.spec.js';

const ALL = entries(300, 8_000);

function filled(rig = new TierRig()): TierRig {
  for (const [key, value] of ALL) expect(rig.one('set', key, value)).toBe(OK);
  rig.bench.time.advance(100);
  return rig;
}

function wrongKeys(rig: TierRig, all = ALL): string[] {
  return all.filter(([key, value]) => rig.one('get', key) !== text(value)).map(([key]) => key);
}

function recordOperations(rig: TierRig): string[] {
  const operations: string[] = [];
  rig.fault = (operation) => void operations.push(operation);
  return operations;
}

describe('reads of a tiered store', () => {
  it('write nothing once every value has been on disk', () => {
    const rig = filled(new TierRig(tieredStore({ policy: 'lru' })));
    wrongKeys(rig);
    rig.bench.time.advance(100);
    const operations = recordOperations(rig);
    expect(wrongKeys(rig)).toEqual([]);
    rig.bench.time.advance(100);
    expect(new Set(operations)).toEqual(new Set(['getMany', 'get']));
  });

  it('go to the disk together', () => {
    const rig = filled();
    const operations = recordOperations(rig);
    rig.run(ALL.slice(0, 40).map(([key]) => ['get', key]));
    expect(rig.reads).toBeGreaterThan(10);
    expect(operations.filter((operation) => operation === 'getMany')).toHaveLength(1);
  });

  it('keep hot keys in memory during a scan', () => {
    const rig = filled(new TierRig(undefined, undefined, 1));
    const hot = ALL.slice(0, 20);
    wrongKeys(rig, [...hot, ...hot, ...ALL.slice(20)]);
    rig.reads = 0;
    expect([wrongKeys(rig, hot), rig.reads]).toEqual([[], 0]);
  });

  it('never return a damaged value', () => {
    const rig = filled();
    for (const { value } of rig.values.all) value[100] ^= 1;
    expect(rig.one('get', 'key0')).toBe(`-${errorText('VALUE_UNREADABLE')}\r\n`);
  });
});

describe('reads from the page cache', () => {
  const cached = (): TierRig => Object.assign(filled(), { isCached: true });

  it('do not wait, and promote a value at its second GET', () => {
    const rig = cached();
    const operations = recordOperations(rig);
    for (let i = 0; i < 4; i++) expect(rig.one('get', 'key0')).toBe(text(ALL[0][1]));
    expect(operations.filter((operation) => operation.startsWith('get'))).toEqual(['get', 'get']);
    expect(rig.tier.statistics.hits).toBe(2);
  });

  it('displace few entries in a scan', () => {
    const rig = cached();
    rig.tier.resetStatistics();
    expect(wrongKeys(rig)).toEqual([]);
    expect(rig.tier.statistics.demotions).toBeLessThan(ALL.length / 10);
  });

  it('leave no value behind for the next command', () => {
    const commands = ['get key0', 'del key1', 'get key1', 'append key0 x'].map((each) => each.split(' '));
    expect(cached().run(commands)).toEqual([text(ALL[0][1]), ':1\r\n', NIL, `:${ALL[0][1].length + 1}\r\n`]);
  });

  it('return no damaged value and no collection', () => {
    const rig = new TierRig();
    rig.one('hset', 'hash', 'field', 'value');
    filled(rig).isCached = true;
    expect(rig.one('get', 'hash')).toMatch(/^-WRONGTYPE/);
    for (const { value } of rig.values.all) value[100] ^= 1;
    expect(rig.one('get', 'key0')).toMatch(/^-IOERR/);
  });
});

describe('a checkpoint of a tiered store', () => {
  it('is written and loaded without reading a value, and survives a power loss', () => {
    const rig = filled();
    rig.checkpoint();
    rig.kill();
    rig.bench.time.advance(1_000);
    expect([rig.count(), rig.reads]).toEqual([ALL.length, 0]);
    expect(wrongKeys(rig)).toEqual([]);
  });

  it('keeps its values on disk until the next one is complete', () => {
    const rig = filled();
    rig.checkpoint();
    const { count } = rig.tier;
    rig.run(ALL.map(([key]) => ['del', key]));
    rig.fault = (operation) => (operation === 'sync' ? 'io' : undefined);
    rig.checkpoint();
    expect(rig.values.all.length).toBe(count);
    rig.fault = () => undefined;
    rig.checkpoint();
    expect(rig.values.all.length).toBe(0);
  });

  it('lets a restart delete the values that it does not refer to', () => {
    const rig = filled();
    rig.checkpoint();
    filled(rig).values.sync();
    rig.kill();
    rig.bench.time.advance(1_000);
    rig.checkpoint();
    expect(rig.values.all.length).toBe(rig.tier.count);
    expect(wrongKeys(rig)).toEqual([]);
  });
});

it('with noeviction, refuses writes at the disk limit, and keeps serving reads and deletions', () => {
  const rig = new TierRig(tieredStore({ policy: 'noeviction', maxDiskBytes: 2 ** 20 }));
  const kept = ALL.filter(([key, value]) => rig.one('set', key, value) === OK);
  expect(kept.length).toBeGreaterThan(200);
  expect(rig.one('set', 'more', 'v')).toMatch(/^-OOM/);
  rig.kill();
  expect(wrongKeys(rig, kept)).toEqual([]);
  rig.run(kept.slice(0, 100).map(([key]) => ['del', key]));
  expect(rig.one('set', 'more', 'v')).toBe(OK);
});

it.each(['deleted', 'dropped'])('returns the disk space of values that were %s', (how) => {
  const rig = new TierRig();
  const all = entries(200, 60_000);
  for (const [key, value] of all) expect(rig.one('set', key, value)).toBe(OK);
  rig.checkpoint();
  const operations = recordOperations(rig);
  if (how === 'deleted') rig.run(all.map(([key]) => ['del', key]));
  else rig.bench.stores = rig.bench.stores.slice(0, 1);
  rig.bench.publishTable();
  rig.bench.time.advance(1_000);
  rig.checkpoint();
  expect(rig.values.all.length).toBe(0);
  expect(operations.at(-1)).toBe('compact');
});

describe('a command that waits for the disk', () => {
  const flow = { id: 1, maxReplyBytes: 2 ** 20, isGranted: false };

  it.each([
    [['append', 'key0', 'x'], ['flushdb'], 0],
    [['getdel', 'key0'], ['dbsize'], 0],
    [['move', 'key0', '1'], ['del', 'key0'], 1],
  ])('is not overtaken by its client: %j, then %j', (first, second, database) => {
    const rig = filled(new TierRig(undefined, undefined, 1));
    const gateway = rig.bench.gateway('s1', 100, 'ordered');
    const replies = gateway.call(
      { command: first, store: TIERED, flow },
      { command: second, store: TIERED, flow, database },
    );
    expect(replies.map((reply) => reply === 'deferred')).toEqual([true, false]);
    expect(gateway.replies.map(({ id }) => id)).toEqual([2, 1]);
  });
});
