/** Pipelined scripts with an undeclared key, while a member learns late of a change of prefixes. */
import { RelocatingCluster } from './relocation.support.spec.js';

const STALL_MS = 400;
const SCRIPT = "local n = redis.call('INCR', KEYS[1]) return ARGV[1] and redis.call('INCR', ARGV[1]) or n";
const call = (key: string, ...undeclared: string[]) => ['EVAL', SCRIPT, '1', key, ...undeclared];

describe.each(['g2', 'the primary'])('scripts keep their order if the switch reaches %s late', (member) => {
  it.each([
    ['one partition', false],
    ['two partitions of a node', true],
  ])('in %s', (_, usesBoth) => {
    const cluster = new RelocatingCluster({ partitionCount: 16, isKept: false });
    const client = cluster.client('g2');
    const { routing } = cluster.gateways.get('g2');
    const partitionOf = (key) => routing.partitionOf(0, Buffer.from(key), 0, key.length);
    const nodeOf = (key) => routing.nodes[routing.servingOf[partitionOf(key)]].nodeId;
    const find = (prefix, matches) => Array.from({ length: 500 }, (_each, i) => `${prefix}${i}`).find(matches);
    const declared = find('a', (key) => partitionOf(key) !== partitionOf('q:'));
    const moving = find('q:', (key) => partitionOf(key) === partitionOf(declared));
    const other = usesBoth
      ? find('b', (key) => nodeOf(key) === nodeOf(declared) && partitionOf(key) !== partitionOf(declared))
      : declared;
    client.call(call(declared, moving), call(declared, moving), `del ${declared} ${moving}`);
    const bus = member === 'g2' ? cluster.controlBusOf('g2') : cluster.storage.get(nodeOf(declared)).buses[0];
    expect(cluster.alterAround('together q:', () => bus.setStatus('disconnected'))).toBe('OK');
    client.post(call(other), call(declared, moving), call(other), call(declared, moving), call(other));
    cluster.advance(STALL_MS);
    bus.setStatus('connected');
    cluster.advance(2_000);
    const replies = usesBoth ? [1, 1, 2, 2, 3] : [1, 1, 3, 2, 5];
    expect(client.socket.take()).toBe(replies.map((reply) => `:${reply}\r\n`).join(''));
  });
});
