// A standalone server is killed during a pipeline of writes, and must have those that it acknowledged.
import { withRaw } from '../client-cases/target.js';
import { startStandalone } from '../support/hypercache.js';
import { explorationSize } from '../support/long-run.js';
import { encoded, RawConnection } from '../support/raw-connection.js';

/** The second kill shows that a recovered log can be continued. */
const KILLS = explorationSize({ short: 2, long: 3 });
const BATCH = 50;
const BATCHES_BEFORE_THE_KILL = 40;

/** Writes consecutive batches of keys until the server exits. Returns how many were acknowledged. */
async function writeUntilKilled(port: number, round: number, kill: () => Promise<unknown>): Promise<number> {
  const raw = await RawConnection.open(port);
  let acknowledged = 0;
  let killed: Promise<unknown> | undefined;
  try {
    for (let batch = 0; ; batch++) {
      const keys = Array.from({ length: BATCH }, (_, i) => batch * BATCH + i);
      raw.write(Buffer.concat(keys.map((i) => encoded(['SET', `${round}:${i}`, valueOf(round, i)]))));
      // The last batches are in flight when the process dies.
      if (batch === BATCHES_BEFORE_THE_KILL) killed = kill();
      for (const reply of await raw.replies(BATCH)) {
        expect(Buffer.from(reply).toString()).toBe('+OK\r\n');
        acknowledged++;
      }
    }
  } catch {
    await killed;
    return acknowledged;
  }
}

export function valueOf(round: number, i: number): string {
  return `${round}:${i}:${'x'.repeat(i % 200)}`;
}

async function expectRounds(port: number, counts: readonly number[]): Promise<void> {
  await withRaw(port, async (raw) => {
    for (const [round, count] of counts.entries()) {
      for (let i = 0; i < count; i++) raw.send('GET', `${round}:${i}`);
      for (let i = 0; i < count; i++) expect(await raw.next()).toBe(valueOf(round, i));
    }
  });
}

export function itSurvivesKills(mode: string, environment: Record<string, string>): void {
  it(`keeps every write that it acknowledged before each kill -9 (${mode})`, async () => {
    const { service, stop } = await startStandalone(environment);
    try {
      const counts: number[] = [];
      for (let round = 0; round < KILLS; round++) {
        counts.push(await writeUntilKilled(service.ports.respPort, round, () => service.kill()));
        expect(counts[round]).toBeGreaterThanOrEqual(BATCHES_BEFORE_THE_KILL * BATCH);
        await service.start();
        await expectRounds(service.ports.respPort, counts);
      }
    } finally {
      await stop();
    }
  }, 120_000);
}
