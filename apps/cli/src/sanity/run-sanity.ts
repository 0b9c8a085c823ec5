import { RespClient } from '#libs/tools/client';
import { Output } from '../admin/output.js';
import type { Check, CheckContext } from './check.js';
import { CHECKS } from './checks.js';
import { markerChecks } from './restart-markers.js';
import type { SanityOptions } from './sanity-options.js';
import { checkScrapes } from './scraped-nodes.js';
import { checkTraces } from './trace-arrival.js';

/** Prints one line per check and returns the exit code. */
export async function runSanity(options: SanityOptions): Promise<number> {
  const output = new Output(process.stdout, process.stderr, options.isJson);
  const opened: RespClient[] = [];
  const context: CheckContext = {
    options,
    gateways: [],
    connect: async (address) => {
      const client = new RespClient(address, options.tls, (message) => output.noteOnce(message));
      opened.push(client);
      await client.open(options);
      return client;
    },
  };
  const checks = [...CHECKS, ...monitoringChecks(options), ...markerChecks(options)];
  const startedAt = performance.now();
  let failed = 0;
  for (const { name, run } of checks) {
    const { passed, detail } = await run(context).then(
      (summary) => ({ passed: true, detail: summary }),
      (error: Error) => ({ passed: false, detail: error.message.trim() }),
    );
    output.result({ check: name, passed, detail }, [`${passed ? 'PASS' : 'FAIL'}  ${name}: ${detail}`]);
    if (!passed) failed++;
    if (context.gateways.length === 0) break;
  }
  for (const client of opened) client.close();
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  const summary = failed === 0 ? `The cluster is sane (${seconds} s).` : `${failed} of ${checks.length} checks failed.`;
  output.result({ checks: checks.length, failed }, [summary]);
  return failed === 0 ? 0 : 1;
}

function monitoringChecks({ jaeger, prometheus, monitoringWaitMs }: SanityOptions): Check[] {
  const checks: Check[] = [];
  if (jaeger !== undefined)
    checks.push({ name: 'traces', run: ({ gateways }) => checkTraces(gateways, jaeger, monitoringWaitMs) });
  if (prometheus !== undefined)
    checks.push({ name: 'metrics', run: ({ gateways }) => checkScrapes(gateways[0], prometheus, monitoringWaitMs) });
  return checks;
}
