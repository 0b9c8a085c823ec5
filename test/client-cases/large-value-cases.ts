// Values of the default maximum length, with three replicas, must not disturb other clients.
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { BOUNDS } from '#libs/foundation/kernel';
import { withRaw } from './target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';

export function largeValueCases(clusterOf: () => HyperCacheCluster): void {
  /** Compares a reply as it arrives, because comparing 64 MiB at once would block the other client. */
  const expectReply = async (socket: Socket, ...pieces: readonly Uint8Array[]): Promise<void> => {
    for (const piece of pieces) {
      for (let at = 0; at < piece.length;) {
        const chunk = socket.read(Math.min(piece.length - at, Math.max(1, socket.readableLength))) as Buffer | null;
        if (chunk === null) await once(socket, 'readable');
        else {
          expect(chunk.equals(piece.subarray(at, at + chunk.length))).toBe(true);
          at += chunk.length;
        }
      }
    }
  };

  /** Sets and gets until `isOver`; a request that times out fails the test. Returns the number of requests. */
  const serveOthers = (port: number, isOver: () => boolean): Promise<number> =>
    withRaw(port, async (raw) => {
      let i = 0;
      for (; !isOver(); i++) {
        const words = i % 2 === 0 ? ['SET', `key${i % 100}`, `${i}`] : ['GET', `key${(i % 100) - 1}`];
        expect(await raw.run(...words)).toBe(i % 2 === 0 ? 'OK' : `${i - 1}`);
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
      return i;
    });

  it('is set and read while another client is served without a timeout, and no member is declared down', async () => {
    const cluster = clusterOf();
    await cluster.whenReady();
    const port = cluster.gateways[0].ports.respPort;
    const value = Buffer.alloc(BOUNDS.maxValueBytes);
    for (let at = 0; at < value.length; at += 4_096) value.writeUInt32LE(at, at);
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    let isOver = false;
    const others = serveOthers(port, () => isOver);
    try {
      const head = Buffer.from(`$${value.length}\r\n`);
      const end = Buffer.from('\r\n');
      for (const piece of ['*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n', head, value, end]) socket.write(piece);
      await expectReply(socket, Buffer.from('+OK\r\n'));
      socket.write('GET large\r\n');
      await expectReply(socket, head, value, end);
    } finally {
      isOver = true;
      socket.destroy();
    }
    expect(await others).toBeGreaterThan(2);
    expect(cluster.coordinator.log().map(({ message }) => message)).not.toContain('a member is down');
  });
}
