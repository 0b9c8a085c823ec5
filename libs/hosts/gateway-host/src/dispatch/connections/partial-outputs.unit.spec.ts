// When a gateway writes the first replies of a pipeline whose other replies have not arrived.
import { GatewayBench } from '../../gateway-bench.support.spec.js';

/** Each client sends its chunks, and the node answers only `GET first`. */
function halfAnswered(count: number, chunks = [['GET first', 'GET second']], reply = ':1\r\n') {
  const bench = new GatewayBench({ nodes: ['s1'] });
  const clients = Array.from({ length: count }, () => bench.client());
  for (const client of clients) for (const chunk of chunks) client.call(...chunk);
  const answer = (key: string, text: string) => {
    const operations = bench.node().received.filter(({ words }) => words[1] === key);
    bench.node().replyAll(operations.map((operation) => [operation, text]));
    bench.network.settle();
  };
  answer('first', reply);
  const written = () => [...new Set(clients.map(({ socket }) => socket.take()))];
  return { bench, clients, answer, written };
}

describe('the first replies of a pipeline', () => {
  it('are written with the rest while the gateway is busy', () => {
    const { answer, written } = halfAnswered(8);
    expect(written()).toEqual(['']);
    answer('second', ':2\r\n');
    expect(written()).toEqual([':1\r\n:2\r\n']);
  });

  it('wait at most 20 ms for a slow node, also if a client has left', () => {
    const { bench, clients, answer, written } = halfAnswered(9);
    clients.shift().close();
    bench.time.advance(20);
    bench.network.settle();
    expect(written()).toEqual([':1\r\n']);
    answer('second', ':2\r\n');
    expect(written()).toEqual([':2\r\n']);
  });

  it('wait if they come alone, while those of many other clients wait', () => {
    const { bench, answer } = halfAnswered(8);
    const late = bench.client();
    late.call('GET third', 'GET second');
    answer('third', ':3\r\n');
    expect(late.socket.take()).toBe('');
    answer('second', ':2\r\n');
    expect(late.socket.take()).toBe(':3\r\n:2\r\n');
  });

  it('do not wait if there are few clients', () => {
    expect(halfAnswered(7).written()).toEqual([':1\r\n']);
  });

  it('do not wait for commands that were sent later', () => {
    expect(halfAnswered(8, [['GET first'], ['GET second']]).written()).toEqual([':1\r\n']);
  });

  it('do not wait if they are long', () => {
    const reply = `+${'x'.repeat(20_000)}\r\n`;
    expect(halfAnswered(8, undefined, reply).written()).toEqual([reply]);
  });
});
