// Hot reads at two gateways. The cases take the cluster of the spec that includes them.
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';
import { encoded, type RawConnection } from '../support/raw-connection.js';
import { until } from '../support/until.js';
import { pipelined } from './cluster-fault-checks.js';

const HEATING_READS = 50;
const INCREMENTS = 4;

async function hotReadsAt(raw: RawConnection): Promise<number> {
  return Number(/hot_reads:(\d+)/.exec(String(await raw.run('INFO', 'stats')))?.[1]);
}

/** Reads a key until the connection's gateway answers by itself. */
async function heat(raw: RawConnection, key: string): Promise<void> {
  const before = await hotReadsAt(raw);
  await until(`the gateway holds ${key}`, async () => {
    await pipelined(raw, Array<string[]>(HEATING_READS).fill(['GET', key]));
    return (await hotReadsAt(raw)) > before;
  });
}

export function testHotReads(cluster: () => HyperCacheCluster): void {
  const atBoth = (run: (first: RawConnection, second: RawConnection) => Promise<void>): Promise<void> => {
    const [one, other] = cluster().gateways.map(({ ports }) => ports.respPort);
    return withRaw(one, (first) => withRaw(other, (second) => run(first, second)));
  };

  describe('a hot key', () => {
    it('loses no update of WATCH, GET and EXEC at two gateways', () =>
      atBoth(async (...connections) => {
        const key = 'hot:counter';
        const increment = async (raw: RawConnection): Promise<boolean> => {
          const [, value] = await pipelined(raw, [['WATCH', key], ['GET', key]]); // oxfmt-ignore
          const replies = await pipelined(raw, [['MULTI'], ['SET', key, String(Number(value) + 1)], ['EXEC']]);
          return replies[2] !== null;
        };
        for (let round = 0; round < INCREMENTS; round++) {
          await Promise.all(connections.map((raw) => heat(raw, key)));
          await Promise.all(connections.map((raw) => until('an increment commits', () => increment(raw))));
        }
        for (const raw of connections) expect(await raw.run('GET', key)).toBe(String(2 * INCREMENTS));
      }));

    it('has its new value at a gateway that was frozen during the write', () =>
      atBoth(async (reader, writer) => {
        const [frozen] = cluster().gateways;
        await writer.run('SET', 'hot:value', 'old');
        await heat(reader, 'hot:value');
        frozen.signal('SIGSTOP');
        try {
          expect(await writer.run('SET', 'hot:value', 'new')).toBe('OK');
          // The gateway finds this read together with the revocation, and may take it first.
          reader.write(encoded(['GET', 'hot:value']));
        } finally {
          frozen.signal('SIGCONT');
        }
        expect(await reader.next()).toBe('new');
      }));
  });
}
