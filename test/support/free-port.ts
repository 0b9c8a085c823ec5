import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Below the ranges from which the system and HyperCache choose ports, so that neither takes one before it is used. */
const PORTS = { first: 10_100, end: 12_000 };
/** Neighbouring ports would belong to different workers, so pairs have their own range. */
const PAIRS = { first: 10_000, end: 10_099 };
const MAX_TRIES = 100;
/** Each Jest worker uses its own residue modulo this number. */
export const STRIDE = 4;
const COUNT = (PORTS.end - PORTS.first) / STRIDE;

let next = randomInt(COUNT);

/** Returns a free loopback port, for a program that cannot choose one. Successive calls return different ports. */
export function freePort(): Promise<number> {
  return firstFree(workerPort, 1);
}

/** Returns the next port that no other Jest worker chooses. Another program may be using it. */
export function workerPort(): number {
  const residue = Number(process.env['JEST_WORKER_ID'] ?? 0) % STRIDE;
  return PORTS.first + (next++ % COUNT) * STRIDE + residue;
}

/** Returns the first of two consecutive free ports. */
export function freePortPair(): Promise<number> {
  return firstFree(() => randomInt(PAIRS.first, PAIRS.end), 2);
}

async function firstFree(candidate: () => number, count: number): Promise<number> {
  for (let tries = 1; ; tries++) {
    const port = candidate();
    try {
      for (let offset = 0; offset < count; offset++) {
        const server = createServer().listen(port + offset, '127.0.0.1');
        await once(server, 'listening');
        await once(server.close(), 'close');
      }
      return port;
    } catch (error) {
      if (tries === MAX_TRIES) throw error;
    }
  }
}
