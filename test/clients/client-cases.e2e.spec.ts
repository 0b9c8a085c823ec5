// The client cases that the smoke specs leave out.
import { CASE_GROUPS, furtherCases } from '../client-cases/all-cases.js';
import { useCluster, useStandalone } from '../client-cases/targets.js';
import { isLongRun } from '../support/long-run.js';
import { fileNeeds } from '../support/prerequisites.js';
import { rotated } from '../support/rotation.js';

fileNeeds('nats-server', 'redis-cli', 'redis-benchmark');

/** Every case runs in every turn: one group on a cluster, and the others on a standalone server. BullMQ runs on both. */
const onCluster = rotated('groups of client cases on a cluster', CASE_GROUPS, { turns: CASE_GROUPS.length });
const onStandalone = CASE_GROUPS.filter((group) => isLongRun() || !onCluster.includes(group));

describe('standalone', () => {
  furtherCases(useStandalone(), onStandalone);
});
describe('a cluster', () => {
  furtherCases(useCluster().target, onCluster);
});
