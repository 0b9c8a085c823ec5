// Runs commands with several keys on a cluster and on a standalone server, and compares replies, keys and notifications.
import fc from 'fast-check';
import { ALL_COMMANDS, hasKeys } from '#libs/commands';
import { explorationSize } from '../../../../../../test/support/long-run.js';
import { Cluster } from '../../whole-stack.support.spec.js';
import {
  ARGUMENTS,
  GENERIC_ARGUMENTS,
  KEYS,
  type Kind,
  requests,
  values,
  type Words,
} from './random-commands.support.spec.js';

const READS = [
  'type K',
  'pexpiretime K',
  'get K',
  'lrange K 0 -1',
  'smembers K',
  'zrange K 0 -1 withscores',
  'hgetall K',
  'hpexpiretime K fields 2 1 2',
  'xinfo stream K full',
  'json.get K',
  'cms.query K 1 2 3',
  'tdigest.quantile K 0 0.5 1',
  'ts.range K - +',
];
const READ_ALL = [...KEYS.flatMap((key) => READS.map((read) => read.replace('K', key))), 'dbsize'];
const READ_OTHER_DATABASE = ['select 1', ...KEYS.flatMap((key) => [`dump ${key}`, `pexpiretime ${key}`]), 'select 0'];

/** Outside a transaction, a blocking command would wait. */
const WRAPPERS = {
  alone: (commands: Words[]) => commands.flatMap((each) => (/^b[lrz]/.test(each[0]) ? WRAPPERS.multi([each]) : [each])),
  multi: (commands: Words[]): Words[] => [['multi'], ...commands, ['exec']],
  transactions: (commands: Words[]) => commands.flatMap((each) => WRAPPERS.multi([each])),
  script: (commands: Words[]) => commands.map((each) => ['eval', 'return redis.pcall(unpack(ARGV))', '0', ...each]),
};

/** Both servers start alike, so they have the same hash seed, and their sets have the same order. */
function server(mode: 'cluster' | 'standalone') {
  const cluster = new Cluster({ nodes: 1, partitionCount: 8 });
  cluster.addGateway('g1', { mode });
  cluster.advance(2_000);
  if (mode === 'cluster') cluster.addStorage('s2');
  cluster.advance(3_000);
  expect(cluster.shares).not.toContain(0);
  for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KAmn', buses[1]);
  const [client, listener] = [cluster.client(), cluster.client()];
  listener.call('psubscribe __key*');
  return (writes: Words[], commands: Words[], version: number) => {
    client.call(`hello ${version}`, 'flushall', ...writes);
    listener.socket.take();
    const replies = client.call(...commands);
    // Only the changes to one key have an order. Which missing streams a failed read reports depends on where it stops.
    const hasFailedRead = commands.flat().includes('STREAMS') && /^-/m.test(replies);
    const notifications: Record<string, string[]> = {};
    for (const [, channel, event] of listener.socket.take().matchAll(/(__keyspace.*)\r\n.*\r\n(.*)\r\n/g)) {
      if (event !== 'keymiss') (notifications[channel] ??= []).push(event);
      else if (!hasFailedRead) (notifications[`${channel} misses`] ??= []).push(event);
    }
    return { replies, notifications, keys: client.call(...READ_ALL, ...READ_OTHER_DATABASE) };
  };
}

describe('commands with several keys', () => {
  const rows = ALL_COMMANDS.filter((row) => row.route !== 'gateway' && hasKeys(row) && !row.keys.isSingleKey);

  it('all have random requests in this spec', () => {
    const covered = [...Object.values(ARGUMENTS), GENERIC_ARGUMENTS].flatMap(Object.keys);
    expect(covered.toSorted()).toEqual(rows.map(({ name }) => name).toSorted());
  });

  it('have a cross-partition form if they write', () => {
    const writes = rows.filter(({ route, flags }) => route === 'key' && flags.includes('write'));
    expect(writes.filter((row) => row.crossPartition === undefined).map(({ name }) => name)).toEqual([]);
  });

  describe('behave as on a standalone server', () => {
    let [inCluster, alone]: ReturnType<typeof server>[] = [];
    beforeAll(() => {
      [inCluster, alone] = [server('cluster'), server('standalone')];
    });

    it.each(Object.keys(ARGUMENTS) as Kind[])('for the kind %s', (kind) => {
      const commands = fc.array(requests(kind), { minLength: 1, maxLength: 6, size: 'max' });
      const wrapper = fc.constantFrom(...Object.keys(WRAPPERS));
      const property = fc.property(
        values(kind),
        commands,
        wrapper,
        fc.constantFrom(2, 3),
        (writes, all, name, version) => {
          const wrapped = WRAPPERS[name](all);
          const expected = alone(writes, wrapped, version);
          expect(expected.replies).not.toMatch(/unknown command|EXECABORT|^$/);
          expect(inCluster(writes, wrapped, version)).toEqual(expected);
        },
      );
      fc.assert(property, { numRuns: explorationSize({ short: 20, long: 400 }) });
    });

    // The sizes decide whether a source is read whole, looked up or copied.
    it.each([
      [3, 5_000, 70],
      [1_100, 1_200, 9_000],
    ])('for intersections and differences of %i, %i and %i members', (...sizes) => {
      const writes = sizes.flatMap((size, nth): Words[] => {
        const members = Array.from({ length: size }, (_, i) => `m${i * (nth + 1)}`);
        return [
          ['sadd', `s${nth}`, ...members],
          ['zadd', `z${nth}`, ...members.flatMap((member, i) => [String(i / 7), member])],
        ];
      });
      const commands = ['0 1 2', '2 1 0', '1 0 2'].flatMap((order) => {
        const [sets, sorted] = ['s', 'z'].map((prefix) => order.replaceAll(/\d/g, `${prefix}$&`));
        return [
          `sintercard 3 ${sets}`,
          `sdiffstore out ${sets}`,
          'sort out alpha',
          `zinter 3 ${sorted} weights 0.1 0.2 0.3 withscores`,
          `zinterstore out 2 z${order[0]} s${order[2]} aggregate min`,
          'zrange out 0 -1 withscores',
          `zdiff 3 ${sorted} withscores`,
        ].map((line) => line.split(' '));
      });
      expect(inCluster(writes, commands, 2)).toEqual(alone(writes, commands, 2));
    });
  });
});
