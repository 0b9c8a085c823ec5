import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Below the ranges from which the system and HyperCache choose ports, so that neither takes one before it is used. */
const PORTS = { first: 10_100, end: 12_000 };
const MAX_TRIES = 100;
/** Each Jest worker uses its own residue modulo this number. */
const STRIDE = 4;
const COUNT = (PORTS.end - PORTS.first) / STRIDE;

let next = randomInt(COUNT);

/** Returns a free loopback port, for a program that cannot choose one. Successive calls return different ports. */
export async function freePort(): Promise<number> {
  const residue = Number(process.env['JEST_WORKER_ID'] ?? 0) % STRIDE;
  for (let tries = 1; ; tries++) {
    const port = PORTS.first + (next++ % COUNT) * STRIDE + residue;
    const server = createServer().listen(port, '127.0.0.1');
    try {
      await once(server, 'listening');
      await once(server.close(), 'close');
      return port;
    } catch (error) {
      if (tries === MAX_TRIES) throw error;
    }
  }
}
