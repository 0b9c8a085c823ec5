/** Values that stay where they have arrived: whoever reads them later, from memory, log, checkpoint or a copy, finds what was set. */
import { MIB } from '../storage-bench.support.spec.js';
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';

const LARGE = 4 * MIB;
const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 8 * MIB } as const;

const valueOf = (mark: string): string => mark.repeat(LARGE);
/** Short, so that a failure does not print megabytes. */
const summaryOf = (reply: string): string => {
  const [head, value = ''] = reply.split('\r\n');
  return `${head} ${value === (value[0] ?? '').repeat(value.length) ? (value[0] ?? '') : 'garbled'}`;
};

const pairsOf = (words: readonly string[]): string[][] =>
  words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1]]] : []));

describe('a large value', () => {
  const rig = new ReplicatedBench({ persistence: PERSISTENCE });
  let gateways = 0;
  const call = (node: string, ...commands: readonly (readonly string[])[]): string[] => {
    const gateway = rig.bench.gateway(node, 1, `g${++gateways}`);
    const replies = commands.flatMap((command) => gateway.call(command));
    rig.wait(100);
    return replies.map(summaryOf);
  };

  it('is read as it was set, with options and among other changes of its key', () => {
    expect(call('s1', ['set', 'k', valueOf('a')], ['get', 'k'], ['set', 'k', valueOf('b'), 'EX', '100'])).toEqual([
      '+OK ',
      `$${LARGE} a`,
      '+OK ',
    ]);
    expect(call('s1', ['expire', 'k', '50'], ['ttl', 'k'], ['set', 'small', 'x'], ['get', 'k'])).toEqual([
      ':1 ',
      ':50 ',
      '+OK ',
      `$${LARGE} b`,
    ]);
    expect(call('s1', ['getdel', 'k'], ['get', 'k'], ['set', 'k', valueOf('c')])).toEqual([
      `$${LARGE} b`,
      '$-1 ',
      '+OK ',
    ]);
  });

  it.each([
    ['by one command', [['mset', '{t}1', valueOf('g'), '{t}2', valueOf('h'), '{t}3', 'i', '{t}4', valueOf('j')]]],
    ['if there were none', [['msetnx', '{t}5', 'g', '{t}6', valueOf('h'), '{t}7', valueOf('i'), '{t}8', valueOf('j')]]],
    ['by commands that arrive together', ['9', '10', '11'].map((key, i) => ['set', `{t}${key}`, valueOf('ghi'[i])])],
  ])('leaves those alone that were set before it %s', (_, commands) => {
    const gateway = rig.bench.gateway('s1', 1, `g${++gateways}`);
    gateway.call(...commands);
    rig.wait(100);
    const pairs = commands.flatMap(([name, ...rest]) => (name === 'set' ? [rest] : pairsOf(rest)));
    const replies = call('s1', ...pairs.map(([key]) => ['get', key]));
    expect(replies).toEqual(pairs.map(([, value]) => `$${value.length} ${value[0]}`));
    call('s1', ['del', ...pairs.map(([key]) => key)]);
  });

  it('is on its replicas', () => {
    rig.lead('s2');
    expect(call('s2', ['get', 'k'], ['get', 'small'])).toEqual([`$${LARGE} c`, '$1 x']);
  });

  it('is there again after a restart, from a checkpoint and the log', () => {
    call('s2', ['set', 'k2', valueOf('d')], ['set', 'k3', valueOf('e')], ['set', 'small', 'y']);
    rig.wait(2_000);
    call('s2', ['set', 'k3', valueOf('f')], ['set', 'last', 'z']);
    for (const node of ['s1', 's2', 's3']) rig.bench.kill(node);
    for (const node of ['s1', 's2', 's3']) rig.start(node);
    rig.lead('s3');
    const keys = ['k', 'k2', 'k3', 'small', 'last'];
    const replies = call('s3', ...keys.map((key) => ['get', key]));
    expect(replies).toEqual([`$${LARGE} c`, `$${LARGE} d`, `$${LARGE} f`, '$1 y', '$1 z']);
  });
});
