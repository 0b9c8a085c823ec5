// Fills and drops stores one after the other. The process must not retain the memory of the earlier ones.
import { NODE_TUNABLES } from '#libs/server/launcher';
import { withRaw } from '../client-cases/target.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { encoded, type RawConnection } from '../support/raw-connection.js';
import { until } from '../support/until.js';

const MIB = 1024 * 1024;
const NODE_LIMIT_BYTES = 64 * MIB;
/**
 * The memory of a process besides its stores: about 130 MiB when idle, and 200 to 216 MiB after this load on a busy
 * machine.
 */
const FIXED_BYTES = 240 * MIB;
/** The data written to each store. It is most of the node's limit, so all stores together exceed the limit. */
const STORE_BYTES = 48 * MIB;
const STORES = 5;
const BATCH_BYTES = MIB;

async function fill(raw: RawConnection, sizes: readonly number[]): Promise<void> {
  const values = sizes.map((size) => new Uint8Array(size).fill(120));
  for (let given = 0, i = 0; given < STORE_BYTES;) {
    const commands: Uint8Array[] = [];
    for (const end = given + BATCH_BYTES; given < end; i++) {
      const value = values[i % values.length];
      given += value.length;
      commands.push(encoded(['SET', `key:${i}`, value]));
    }
    raw.write(Buffer.concat(commands));
    await raw.replies(commands.length);
  }
}

describe('the memory of dropped stores', () => {
  let standalone: Standalone;
  afterEach(() => standalone?.stop());

  it.each([
    ['short values', [100, 400, 1_600, 6_400]],
    ['large values, which others may have been reading', [5_000_000]],
  ])(
    'is returned to the system: %s',
    async (_what, sizes) => {
      standalone = await startStandalone({ ...NODE_TUNABLES, HC_NODE_MEMORY_LIMIT: String(NODE_LIMIT_BYTES) });
      const { service } = standalone;
      await withRaw(service.ports.respPort, async (raw) => {
        for (let i = 0; i < STORES; i++) {
          expect(await raw.run('STORE', 'CREATE', `store${i}`, 'POLICY', 'sieve')).toBe('OK');
          expect(await raw.run('SELECT', `store${i}`)).toBe('OK');
          await fill(raw, sizes);
          await until(
            'no more is taken than a node may',
            () => service.residentBytes() < NODE_LIMIT_BYTES + FIXED_BYTES,
          );
          expect(await raw.run('SELECT', 'default')).toBe('OK');
          expect(await raw.run('STORE', 'DROP', `store${i}`)).toBe('OK');
        }
        await until('nothing is left of the stores', () => service.residentBytes() < FIXED_BYTES);
      });
    },
    120_000,
  );
});
