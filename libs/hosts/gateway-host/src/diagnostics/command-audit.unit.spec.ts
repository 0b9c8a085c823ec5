import { encodeCommand } from '#libs/protocol/resp';
import { AuthoredCluster, fields } from '../history/undo.support.spec.js';

const LIBRARY = "#!lua name=lib\nredis.register_function('wipe', function() return redis.call('flushdb') end)";

function start(options = {}) {
  const cluster = new AuthoredCluster({ partitionCount: 4, store: { historyMs: 0 }, ...options });
  const reader = cluster.login();
  const lines = () => cluster.logger.matching(/destructive command/).map((line) => line.fields.details);
  const events = () => {
    cluster.advance(200);
    return reader
      .run('cluster events count 1000 type audit')
      .at(-1)
      .map((event) => fields(event.at(-1)));
  };
  return { cluster, lines, events };
}

describe.each([
  ['a cluster', {}],
  ['a standalone server', { isStandalone: true, nodes: 1, store: { historyMs: 0, replicas: 1 } }],
])('%s', (_, options) => {
  it('records who has run a destructive command, through each entrance', () => {
    const { cluster, lines, events } = start(options);
    const ann = cluster.login('ann');
    ann.all('select 1', 'flushdb', 'flushall async', 'set a 1', 'unlink-match a*');
    ann.all('select 2', 'multi', 'set a 1', 'flushdb', 'exec');
    ann.all('multi', 'select 3', 'flushdb', 'script flush', 'exec');
    ann.run(['eval', "redis.call('set', 'a', 1) redis.call('select', 4) redis.call('flushdb') error('x')", '0']);
    ann.all('select 5', ['function', 'load', LIBRARY], 'multi', 'fcall wipe 0', 'exec');
    ann.all(
      ['function', 'restore', Buffer.from(ann.run('function dump'), 'latin1'), 'replace'],
      'function delete lib',
      'function flush',
    );
    const expected = [
      [1, 'FLUSHDB'],
      [1, 'FLUSHALL async'],
      [1, 'UNLINK-MATCH a*'],
      [2, 'FLUSHDB'],
      [3, 'FLUSHDB'],
      [3, 'SCRIPT FLUSH'],
      [4, 'FLUSHDB'],
      [5, 'FUNCTION LOAD #!lua name=lib'],
      [5, 'FLUSHDB'],
      [5, 'FUNCTION RESTORE replace'],
      [5, 'FUNCTION DELETE lib'],
      [5, 'FUNCTION FLUSH'],
    ];
    const common = { store: 'default', error: '' };
    expect(lines()).toMatchObject(
      expected.map(([database, command]) => ({ ...common, command, database, user: 'ann', address: ann.address })),
    );
    const by = { ...common, count: '1', by: 'ann', byAddress: ann.address };
    expect(events()).toEqual(expected.map(([database, command]) => ({ ...by, command, database: `${database}` })));
  });

  it('logs at a level that is on by default', () => {
    const { cluster } = start(options);
    cluster.login('ann').all('flushall');
    const levels = cluster.logger.matching(/destructive command/).map(({ level }) => level);
    expect(levels).toEqual(['isStandalone' in options ? 'WARN' : 'INFO']);
  });

  it('records SWAPDB only where it runs, and no refused command or dry run', () => {
    const { cluster, lines } = start(options);
    const [ann, bob] = [cluster.login('ann'), cluster.login('bob', { rules: '~* +@all -flushdb' })];
    bob.all('flushdb', 'multi', 'flushall', 'flushdb', 'exec', ['eval', "redis.pcall('flushdb')", '0']);
    ann.all('set a 1', 'flushdb now', 'unlink-match * dryrun', 'swapdb 0 999', 'function delete none');
    ann.all('multi', 'flushall', 'discard', 'multi', 'flushall now', 'exec', 'undo from -1s match *');
    ann.all('watch a', 'set a 2', 'multi', 'flushall', 'exec', ['eval', "redis.pcall('flushdb', 'now')", '0']);
    expect(lines()).toEqual([]);
    const isSwapped = ann.run('swapdb 0 1') === 'OK';
    expect(isSwapped).toBe('isStandalone' in options);
    expect(lines()).toMatchObject(isSwapped ? [{ command: 'SWAPDB 0 1' }] : []);
  });

  it('names the user and store of a pipelined script or transaction, whatever follows it', () => {
    const { cluster, lines } = start(options);
    cluster.login('bob');
    const ann = cluster.login('ann');
    ann.run('store create s');
    cluster.advance(1_000);
    const commands = [['select', 's'], ['eval', "redis.call('flushdb')", '0'], ['multi'], ['flushall'], ['exec']];
    for (const words of [...commands, ['select', '0'], ['auth', 'bob', 'secret']]) ann.post(words);
    cluster.advance(1_000);
    expect(lines()).toMatchObject(['FLUSHDB', 'FLUSHALL'].map((command) => ({ command, user: 'ann', store: 's' })));
  });
});

it('records UNDO and RESTORE-TO, but not their dry runs', () => {
  const { cluster, lines } = start({ store: {} });
  const ann = cluster.login('ann');
  const atMs = cluster.mark();
  const commands = [`UNDO from ${atMs} match dryrun`, `RESTORE-TO ${atMs} match dryrun`];
  ann.all('set dryrun 1', ...commands.map((command) => `${command} dryrun`));
  expect(lines()).toEqual([]);
  ann.all(...commands);
  expect(lines()).toMatchObject(commands.map((command) => ({ command })));
});

it('names the client of a caller without a connection, and keeps its text intact', () => {
  const { cluster, lines, events } = start();
  const client = () => ({ user: 'web', address: '10.0.0.9:1', name: '', seesAuthors: true });
  const command = encodeCommand([Buffer.from('unlink-match'), Buffer.from('é\r\n"*')]);
  cluster.gateways.get('g1').execute(command, { store: 'default', database: 0, client }, () => undefined);
  expect(events()).toMatchObject([{ command: Buffer.from('UNLINK-MATCH é\r\n"*').toString('latin1'), by: 'web' }]);
  expect(lines()).toMatchObject([{ command: 'UNLINK-MATCH é\r\n"*', address: '10.0.0.9:1' }]);
});

it('records a flush whose outcome is unknown, with its error', () => {
  const { cluster, lines } = start({ store: { historyMs: 0, replicas: 1 } });
  const ann = cluster.login('ann');
  cluster.cutOff('s1', true);
  expect(ann.run('flushall')).toMatch(/^-TIMEOUT/);
  expect(lines()).toMatchObject([{ command: 'FLUSHALL', error: 'TIMEOUT' }]);
});

it('counts the repeats of a test suite, and still records the flushes of others', () => {
  const { cluster, lines, events } = start({ nodes: 1, store: { historyMs: 0, replicas: 1 } });
  const [suite, ann] = [cluster.login('ci'), cluster.login('ann')];
  const ofSuite = () => lines().filter(({ address }) => address === suite.address);
  for (let i = 0; i < 200; i++) suite.all('flushdb', `unlink-match run:${i}:*`);
  expect(ofSuite()).toHaveLength(17);
  ann.run('flushdb');
  cluster.login('ci', { host: '10.0.0.2' }).run('flushdb');
  expect(events().slice(17)).toMatchObject([{ by: 'ann' }, { by: 'ci' }]);
  cluster.advance(60_000);
  expect(events().slice(19)).toMatchObject([{ command: 'FLUSHDB', count: '199' }, { count: '184' }]);
  suite.all('flushdb', 'flushdb');
  cluster.advance(61_000);
  expect(ofSuite()).toHaveLength(19);
  cluster.gateways.get('g1').stop(() => undefined);
  cluster.advance(100);
  expect(ofSuite().reduce((sum, { count }) => sum + count, 0)).toBe(402);
});
