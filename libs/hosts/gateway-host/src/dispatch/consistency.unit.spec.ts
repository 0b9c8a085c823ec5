// The consistency level from a client to its operations.
import { CONSISTENCY, consistencyOf, OPERATION_FLAGS } from '#libs/protocol/wire';
import { bulk, GatewayBench, type Received } from '../gateway-bench.support.spec.js';

const { store, one, quorum, all } = CONSISTENCY;

function rig() {
  const bench = new GatewayBench();
  bench.answerAll(({ name, words }) => (name === 'get' ? bulk(words[1]) : name === 'mget' ? '*0\r\n' : '+OK\r\n'));
  const received = (): Received[] => [...bench.nodes.values()].flatMap((node) => node.take());
  const levels = (): number[] => received().map(({ flags }) => consistencyOf(flags));
  return { bench, client: bench.client(), received, levels };
}

describe('the consistency level', () => {
  it('of a connection travels with each of its operations, until it is reset', () => {
    const { client, levels } = rig();
    client.call('get a');
    expect(levels()).toEqual([store]);
    expect(client.call('consistency')).toBe(bulk('DEFAULT'));
    expect(client.call('consistency quorum', 'get a', 'consistency')).toBe(`+OK\r\n${bulk('a')}${bulk('QUORUM')}`);
    expect(levels()).toEqual([quorum]);
    client.call('consistency All', 'get a', 'consistency one', 'get a', 'consistency default', 'get a');
    expect(levels()).toEqual([all, one, store]);
    client.call('consistency all', 'reset', 'get a');
    expect(levels()).toEqual([store]);
  });

  it('of one command goes before that of its connection, and the storage node sees the command alone', () => {
    const { client, received } = rig();
    expect(client.call('consistency one', 'consistency QUORUM get a', 'get b')).toBe(`+OK\r\n${bulk('a')}${bulk('b')}`);
    expect(received().map(({ name, words, flags }) => [name, words, consistencyOf(flags)])).toEqual(
      expect.arrayContaining([
        ['get', ['get', 'a'], quorum],
        ['get', ['get', 'b'], one],
      ]),
    );
    client.raw(Buffer.from('CONSISTENCY all SET k "a b"\r\n'));
    client.call('hello 3');
    expect(received().map(({ words, flags }) => [words, consistencyOf(flags)])).toEqual([[['SET', 'k', 'a b'], all]]);
    client.call('consistency default get a');
    expect(received()[0].flags).toBe(OPERATION_FLAGS.resp3 | OPERATION_FLAGS.flow);
  });

  it('goes with every part of a command that is split, also when it is sent again', () => {
    const { bench, client, levels } = rig();
    const keys = [0, 1, 2, 3].map((partition) => bench.keyIn(partition)).join(' ');
    client.call(`consistency all mget ${keys}`);
    expect(levels()).toEqual([all, all]);
    let refusals = 2;
    bench.answerAll(() => (refusals-- > 0 ? 'stale' : '*0\r\n'));
    client.call(`consistency all mget ${keys}`);
    bench.time.advance(20);
    bench.network.settle();
    expect(levels()).toEqual([all, all, all, all, all, all]);
  });

  it('may stand before commands that the gateway answers, and leaves the connection as they do', () => {
    const { client, levels } = rig();
    expect(client.call('consistency quorum ping')).toBe('+PONG\r\n');
    expect(client.call('consistency all', 'consistency default reset', 'get a')).toContain('+RESET');
    expect(levels()).toEqual([store]);
  });

  it('is refused where it is none, and the command behind it by its own rules', () => {
    const { client, received } = rig();
    const unknown = "-ERR CONSISTENCY 'two': use ONE, QUORUM, ALL or DEFAULT\r\n";
    expect(client.call('consistency two', 'consistency two get a')).toBe(unknown + unknown);
    expect(client.call('consistency one get')).toBe("-ERR wrong number of arguments for 'get' command\r\n");
    expect(client.call('consistency one nonsense')).toMatch(/^-ERR unknown command 'nonsense'/);
    expect(client.call('consistency one consistency all get a')).toBe('-ERR CONSISTENCY: a command has one level\r\n');
    expect(client.call('consistency')).toBe(bulk('DEFAULT'));
    expect(received()).toEqual([]);
  });

  it('may be given by callers inside the process', () => {
    const { bench, levels } = rig();
    const get = Buffer.from('*2\r\n$3\r\nGET\r\n$1\r\na\r\n');
    bench.gateway.execute(get, { store: 'default', database: 0, consistency: 'quorum' }, () => undefined);
    bench.network.settle();
    expect(levels()).toEqual([quorum]);
  });
});
