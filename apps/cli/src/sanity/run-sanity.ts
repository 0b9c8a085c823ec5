import { CHECKS, type CheckContext } from './checks.js';
import { RespClient } from './resp-client.js';
import type { SanityOptions } from './sanity-options.js';

/** Prints one line per check and returns the exit code. */
export async function runSanity(options: SanityOptions): Promise<number> {
  const opened: RespClient[] = [];
  const context: CheckContext = {
    options,
    gateways: [],
    connect: async (address) => {
      const client = new RespClient(address, options.tls);
      opened.push(client);
      await client.open(options);
      return client;
    },
  };
  const startedAt = performance.now();
  let failed = 0;
  for (const { name, run } of CHECKS) {
    try {
      console.log(`PASS  ${name}: ${await run(context)}`);
    } catch (error) {
      failed++;
      console.log(`FAIL  ${name}: ${(error as Error).message}`);
      if (context.gateways.length === 0) break;
    }
  }
  for (const client of opened) client.close();
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  console.log(failed === 0 ? `The cluster is sane (${seconds} s).` : `${failed} of ${CHECKS.length} checks failed.`);
  return failed === 0 ? 0 : 1;
}
