/** Measures `SET` and `GET` of one large value, and how long other clients wait meanwhile. */
import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import { encodeCommands } from '../lib/command-client.js';
import { startHyperCache } from '../lib/migration-side.js';
import { LOOPBACK } from '../lib/ports.js';
import type { Resources } from '../lib/resources.js';
import { connectTo, secondsOf, waitsDuring } from './clients.js';
import type { Figures } from './round.js';

const SETTINGS = ['--max-value-bytes', '512mb', '--memory-limit', '2gb'];

/** Checks the reply as it arrives. Assembling it would block the other clients in this process. */
async function exchange(port: number, request: readonly (string | Buffer)[], expected: Buffer): Promise<void> {
  const socket = connect(port, LOOPBACK);
  for (const part of request) socket.write(part);
  let received = 0;
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    if (!chunk.equals(expected.subarray(received, received + chunk.length)))
      throw new Error(`unexpected reply: ${JSON.stringify(chunk.toString('latin1', 0, 100))}`);
    received += chunk.length;
    if (received === expected.length) return;
  }
  throw new Error('the connection was closed');
}

export async function measureLargeValues(isCluster: boolean, resources: Resources): Promise<Figures> {
  const { port } = await startHyperCache(isCluster, resources.temporaryFolder('large'), resources, SETTINGS);
  const [reader, pinger] = [await connectTo(port, resources), await connectTo(port, resources)];
  const figures: Figures = {};
  for (const mebibytes of [64, 512]) {
    const name = `${mebibytes} MiB, ${isCluster ? 'three replicas' : 'standalone'}`;
    const bytes = mebibytes * 2 ** 20;
    const bulk = Buffer.concat([Buffer.from(`$${bytes}\r\n`), randomBytes(bytes), Buffer.from('\r\n')]);
    const setAndGet = async (): Promise<void> => {
      const set = ['*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n', bulk];
      figures[`${name}: SET, s`] = await secondsOf(() => exchange(port, set, Buffer.from('+OK\r\n')));
      figures[`${name}: GET, s`] = await secondsOf(() => exchange(port, [encodeCommands([['GET', 'large']])], bulk));
    };
    const work = setAndGet();
    const [reads, pings] = await Promise.all([waitsDuring(work, reader), waitsDuring(work, pinger, () => ['PING'])]);
    figures[`${name}: longest other GET, ms`] = Math.max(...reads);
    figures[`${name}: longest PING, ms`] = Math.max(...pings);
  }
  return figures;
}
