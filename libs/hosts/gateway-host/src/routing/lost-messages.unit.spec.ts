import type { BusMessage } from '#libs/foundation/ports';
import { decodeMissed, encodeMissed, FRAME_TYPES } from '#libs/protocol/wire';
import { formed } from '../whole-stack.support.spec.js';

const isOperations = ({ subject }: BusMessage): boolean => subject.includes('.op.');
const isReplies = ({ subject }: BusMessage): boolean => subject.includes('.re.');

function start() {
  const cluster = formed({ nodes: 1 });
  const client = cluster.client();
  expect(client.call('set k 1')).toBe('+OK\r\n');
  const lose = (isLost: (message: BusMessage) => boolean, ...commands: string[]): void => {
    cluster.network.rule = (message) => (isLost(message) ? 'drop' : 'deliver');
    expect(client.call(...commands)).toBe('');
    cluster.network.release();
  };
  const repliesAfter = (ms: number): string => {
    cluster.advance(ms);
    return client.socket.take();
  };
  return { cluster, client, lose, repliesAfter, reconnectNode: () => cluster.cutOff('s1', false) };
}

describe('messages that the bus loses', () => {
  it('an operation that never arrived runs once after the node reconnects', () => {
    const { client, lose, repliesAfter, reconnectNode } = start();
    lose(isOperations, 'incr k', 'incr k');
    reconnectNode();
    expect(repliesAfter(500)).toBe(':2\r\n:3\r\n');
    expect(client.call('get k')).toBe('$1\r\n3\r\n');
  });

  it('an operation that was only delayed does not run twice', () => {
    const { cluster, client, repliesAfter, reconnectNode } = start();
    cluster.network.rule = (message) => (isOperations(message) ? 'keep' : 'deliver');
    client.call('incr k');
    cluster.network.rule = () => 'deliver';
    reconnectNode();
    expect(repliesAfter(500)).toBe(':2\r\n');
    cluster.network.release();
    expect(client.call('get k')).toBe('$1\r\n2\r\n');
  });

  it('an operation is not retried after a later one on its key', () => {
    const { client, lose, repliesAfter } = start();
    lose(isOperations, 'set k 2');
    client.post('set k 3');
    expect(repliesAfter(500)).toMatch(/^-TRYAGAIN.*\r\n\+OK\r\n$/);
    expect(client.call('get k')).toBe('$1\r\n3\r\n');
  });

  it('a read whose reply was lost is repeated', () => {
    const { lose, repliesAfter, reconnectNode } = start();
    lose(isReplies, 'get k');
    reconnectNode();
    expect(repliesAfter(500)).toBe('$1\r\n1\r\n');
  });

  it('a read whose reply was lost is repeated in debug mode', () => {
    const { cluster, lose, repliesAfter, reconnectNode } = start();
    cluster.logger.level = 'DEBUG';
    lose(isReplies, 'get k');
    reconnectNode();
    expect(repliesAfter(500)).toBe('$1\r\n1\r\n');
  });

  it('a write whose reply was lost times out, and so does a read that could see it', () => {
    const { client, lose, repliesAfter, reconnectNode } = start();
    lose(isReplies, 'get k', 'incr k');
    reconnectNode();
    expect(repliesAfter(30_000)).toMatch(/^-TIMEOUT.*\r\n-TIMEOUT.*\r\n$/);
    expect(client.call('get k')).toBe('$1\r\n2\r\n');
  });

  it('a notice from another process with the node’s id is ignored', () => {
    const { cluster, client, lose, repliesAfter, reconnectNode } = start();
    lose(isReplies, 'incr k');
    reconnectNode();
    const notice = cluster.network.published.find(({ payload }) => payload[5] === FRAME_TYPES.MISSED)!;
    const { node, link } = decodeMissed(notice.payload);
    cluster.network.bus().publish(notice.subject, encodeMissed({ node: node + 1, link, after: 0, before: 1_000 }));
    expect(repliesAfter(30_000)).toMatch(/^-TIMEOUT/);
    expect(client.call('get k')).toBe('$1\r\n2\r\n');
  });
});
