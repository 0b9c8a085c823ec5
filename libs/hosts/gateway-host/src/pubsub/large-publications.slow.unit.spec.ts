import { BOUNDS } from '#libs/foundation/kernel';
import { FRAME_TYPES, PartSender } from '#libs/protocol/wire';
import { ManualTime } from '#libs/testing/test-ports';
import { formed } from '../whole-stack.support.spec.js';
import { PublicationAssemblies } from './publication-assemblies.js';

const LARGE = 'x'.repeat(2_000_000);

/** The pushed messages, with the large one abbreviated. */
const messagesIn = (text: string): string[] =>
  [...text.matchAll(/message\r\n\$1\r\nc\r\n\$\d+\r\n(.*)\r\n/g)].map(([, body]) =>
    body === LARGE ? 'LARGE' : body.slice(0, 9),
  );

function twoGateways(maxPayloadBytes?: number) {
  const cluster = formed({ nodes: 1, maxPayloadBytes });
  cluster.addGateway('g2');
  cluster.advance(1_000);
  return { cluster, publisher: cluster.client('g1'), here: cluster.client('g1'), there: cluster.client('g2') };
}

describe('a message larger than a bus message', () => {
  it.each([
    [1024 * 1024, 'subscribe', 'publish'],
    [BOUNDS.minPayloadBytes, 'ssubscribe', 'spublish'],
  ])('reaches all gateways once and in order (%i bytes, %s)', (maxPayloadBytes, subscribe, publish) => {
    const { publisher, here, there } = twoGateways(maxPayloadBytes);
    for (const client of [here, there]) client.call(`${subscribe} c`);
    const commands = ['first', LARGE, 'between', LARGE, 'last'].map((message) => [publish, 'c', message]);
    expect(publisher.call(...commands)).toBe(':2\r\n'.repeat(5));
    for (const { socket } of [here, there]) {
      expect(messagesIn(socket.take())).toEqual(['first', 'LARGE', 'between', 'LARGE', 'last']);
    }
  });

  it('may repeat the largest value that its transaction stores', () => {
    const { cluster, publisher, there } = twoGateways();
    there.call('subscribe c');
    cluster.gateways
      .get('g2')
      .tune({ pubsubOutputLimit: { hardBytes: 2 * BOUNDS.maxValueBytes, softBytes: 0, softSeconds: 0 } });
    const value = 'r'.repeat(BOUNDS.maxValueBytes);
    publisher.post('multi', ['setex', 'c', '600', value], ['publish', 'c', value], 'exec', 'strlen c');
    cluster.advance(100);
    expect(publisher.socket.take()).toBe(`+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:1\r\n:${value.length}\r\n`);
    expect(there.socket.take()).toHaveLength(
      `*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$${value.length}\r\n\r\n`.length + value.length,
    );
  });

  it('is answered when nobody listens', () => {
    expect(twoGateways().publisher.call(['publish', 'c', LARGE])).toBe(':0\r\n');
  });

  it('is dropped whole if a part is lost, and later messages arrive', () => {
    const { cluster, publisher, there } = twoGateways();
    there.call('subscribe c');
    let parts = 0;
    cluster.network.rule = ({ payload }) => (payload[5] === FRAME_TYPES.PART && ++parts === 4 ? 'drop' : 'deliver');
    expect(publisher.call(['publish', 'c', LARGE], 'publish c later')).toBe('');
    cluster.advance(BOUNDS.largePartAckMs + 100);
    expect(publisher.socket.take()).toBe(':1\r\n:1\r\n');
    expect(messagesIn(there.socket.take())).toEqual(['later']);
  });
});

describe('unfinished messages', () => {
  function firstPart(senderId: number): Uint8Array {
    const parts: Uint8Array[] = [];
    new PartSender(senderId, 1_034, (part) => parts.push(part) > 0).send(new Uint8Array(5_000));
    return parts[0];
  }

  it('are bounded in size and in age', () => {
    const time = new ManualTime();
    const assemblies = new PublicationAssemblies(time, 5_000, 3_000);
    for (let senderId = 1; senderId <= 5; senderId++) assemblies.accept(senderId, firstPart(senderId));
    expect([assemblies.heldBytes, assemblies.discarded]).toEqual([3_000, 2]);
    time.advance(60_000);
    expect([assemblies.heldBytes, assemblies.discarded]).toEqual([0, 5]);
    expect(() => new PublicationAssemblies(time, 4_999).accept(1, firstPart(1))).toThrow('too large');
  });
});
