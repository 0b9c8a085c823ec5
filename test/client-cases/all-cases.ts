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

/** The cases that depend most on partitions and gateways: libraries with scripts, and the commands of the server as a whole. */
export function distributedCases(target: AskTarget): void {
  flushBeforeEach(target);
  libraryCases(target);
  dropInCases(target);
  serverCases(target);
  diagnosticsCases(target);
  bullmqCases(target);
}

/** Further clients and features, Redis's own tools, large values and long pipelines. */
export function featureCases(target: AskTarget): void {
  flushBeforeEach(target);
  nodeRedisCases(target);
  passwordCases(target);
  jsonCases(target);
  migrateCases(target);
  redisToolsCases(target);
  sizeCases(target);
}
