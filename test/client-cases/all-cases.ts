// The cases that every client must pass, against both a standalone server and a cluster.
import { aclCases } from './acl-cases.js';
import { blockingCases } from './blocking-cases.js';
import { bullmqCases } from './bullmq-cases.js';
import { channelCases } from './channel-cases.js';
import { collectionCases } from './collection-cases.js';
import { commandCases } from './command-cases.js';
import { connectionCases } from './connection-cases.js';
import { diagnosticsCases } from './diagnostics-cases.js';
import { dropInCases } from './drop-in-cases.js';
import { ioredisCases } from './ioredis-cases.js';
import { jsonCases } from './json-cases.js';
import { libraryCases } from './library-cases.js';
import { migrateCases } from './migrate-cases.js';
import { nodeRedisCases } from './node-redis-cases.js';
import { passwordCases } from './password-cases.js';
import { redisToolsCases } from './redis-tools-cases.js';
import { serverCases } from './server-cases.js';
import { sizeCases } from './size-cases.js';
import { streamCases } from './stream-cases.js';
import { withRaw, type AskTarget } from './target.js';
import { trackingCases } from './tracking-cases.js';

function flushBeforeEach(target: AskTarget): void {
  beforeEach(async () => {
    const flushed = await withRaw(target().respPorts[0], (raw) => raw.run('FLUSHALL'));
    if (flushed !== 'OK') throw new Error(`FLUSHALL answered ${String(flushed)}`);
  });
}

/** The short pass of `npm test`. */
export function smokeCases(target: AskTarget): void {
  flushBeforeEach(target);
  commandCases(target);
  collectionCases(target);
  connectionCases(target);
  channelCases(target);
  ioredisCases(target);
  streamCases(target);
  blockingCases(target);
  trackingCases(target);
  aclCases(target);
}

/** Each group holds cases of about the same cost. */
const FURTHER_CASES = {
  clients: [nodeRedisCases, libraryCases, passwordCases, dropInCases, jsonCases],
  servers: [migrateCases, serverCases, diagnosticsCases],
  loads: [redisToolsCases, sizeCases],
};

export type CaseGroup = keyof typeof FURTHER_CASES;
export const CASE_GROUPS = Object.keys(FURTHER_CASES) as CaseGroup[];

/** BullMQ's cases belong to no group, and run on every target. */
export function furtherCases(target: AskTarget, groups: readonly CaseGroup[]): void {
  flushBeforeEach(target);
  for (const declare of groups.flatMap((group) => FURTHER_CASES[group])) declare(target);
  bullmqCases(target);
}
