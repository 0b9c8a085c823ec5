/** Measures the memory of one long list, in a standalone server and in redis-server. */
import { startHyperCache } from '../lib/migration-side.js';
import { startRedis } from '../lib/redis-server.js';
import type { Resources } from '../lib/resources.js';
import { usedMemory } from '../types/measure-types.js';
import { connectTo, sendAll } from './clients.js';
import type { Figures } from './round.js';

const ELEMENTS = 1_000_000;
const VALUE_BYTES = 12;

async function bytesPerElement(port: number, resources: Resources): Promise<number> {
  const client = await connectTo(port, resources);
  const beforeBytes = await usedMemory(port);
  await sendAll(client, ELEMENTS, (i) => ['RPUSH', 'list', String(i).padStart(VALUE_BYTES, 'v')]);
  return ((await usedMemory(port)) - beforeBytes) / ELEMENTS;
}

export async function measureListMemory(resources: Resources): Promise<Figures> {
  const standalone = await startHyperCache(false, resources.temporaryFolder('list'), resources);
  const redis = await startRedis(resources);
  return {
    'list: bytes per element': await bytesPerElement(standalone.port, resources),
    'list in redis-server: bytes per element': await bytesPerElement(redis.port, resources),
  };
}
