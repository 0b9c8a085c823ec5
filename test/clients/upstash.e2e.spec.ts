// Upstash's and Vercel's clients against `startServer()`. replication.long.e2e.spec.ts runs the same cases on a cluster.
import { type EmbeddedServer, startServer } from '#libs/server/embedded';
import { UPSTASH_CASES, upstashClient } from '../client-cases/upstash-cases.js';
import { RUN_LIMIT_MS } from '../support/installed-package.js';

let server: EmbeddedServer;
let count = 0;

beforeAll(async () => {
  server = await startServer();
}, RUN_LIMIT_MS);
afterAll(() => server?.stop());

it.each(UPSTASH_CASES)('serves %s', (_, run) => run(server.upstashUrl, `case${count++}:`), RUN_LIMIT_MS);

it('expires keys when the clock moves', async () => {
  const redis = upstashClient(server.upstashUrl);
  await redis.set('session', 'ada', { ex: 3600 });
  expect(await redis.get('session')).toBe('ada');
  await server.advanceTime(3_601_000);
  expect(await redis.get('session')).toBeNull();
});
