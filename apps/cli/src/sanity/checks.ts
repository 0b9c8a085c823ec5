/**
 * The sanity checks, in order. A check returns a summary of what it saw, or throws an error that says what is wrong. A standalone
 * server is checked as a cluster with one gateway, one storage node and one coordinator.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { fieldsOf, type RespClient } from '#libs/tools/client';
import { isRetired, readPlacement, type Member } from '../admin/cluster-state.js';
import { plural } from '../admin/format.js';
import type { Check, CheckContext } from './check.js';
import { discoverGateways } from './gateway-discovery.js';
import { checkReplicationLag } from './replication-lag.js';

const KEY_PREFIX = `sanity:${randomBytes(4).toString('hex')}`;
/** Enough keys to reach every partition, with high probability. */
const KEY_COUNT = 2_000;
/** How long gateways may disagree about the table or the leader. Heartbeats arrive twice a second. */
const AGREEMENT_LIMIT_MS = 5_000;
/** How long the coordinators may take for one decision, including an election. */
const DECISION_LIMIT_MS = 5_000;
const POLL_MS = 50;
const ROLE_FIELDS = ['storage_nodes', 'gateways', 'coordinators'];

export const CHECKS: readonly Check[] = [
  { name: 'gateways', run: checkGateways },
  // Runs before "services": if there is no leader, the gateways notice the silent coordinators during this check.
  { name: 'leader', run: checkLeader },
  { name: 'services', run: checkServices },
  { name: 'cluster table', run: checkTableVersions },
  { name: 'same values at these gateways', run: checkSameValues },
  { name: 'write, read and delete at different gateways', run: checkWriteReadDelete },
  { name: 'clients that count at once', run: checkConcurrentIncrements },
  { name: 'replication lag', run: checkReplicationLag },
];

const names = (clients: readonly RespClient[]): string => clients.map(({ name }) => name).join(', ');

async function checkGateways(context: CheckContext): Promise<string> {
  const { gateways, unreachable } = await discoverGateways(context.options.gateways, context.connect);
  context.gateways = gateways;
  const summary = `${names(gateways)} answer${gateways.length === 1 ? 's' : ''}`;
  if (unreachable.length === 0) return summary;
  return `${summary}; NOT COMPARED, since they cannot be reached from here: ${unreachable.join(', ')}`;
}

/** Gateways learn of a new leader from its next heartbeat, so they get time to agree. */
async function checkLeader(context: CheckContext): Promise<string> {
  const { gateways } = context;
  const quorumProblem = await probeQuorum(context);
  const deadline = performance.now() + AGREEMENT_LIMIT_MS;
  for (;;) {
    const leaders = await Promise.all(
      gateways.map(async (gateway) => String(fieldsOf(await gateway.run('CLUSTER', 'LEADER'))['id'] ?? 'nobody')),
    );
    const isAgreed = leaders[0] !== 'nobody' && new Set(leaders).size === 1;
    if (quorumProblem === undefined && isAgreed) return `${leaders[0]} leads the coordinators`;
    if (quorumProblem !== undefined || performance.now() > deadline) {
      const findings = gateways.map(({ name }, index) => `${name} hears ${leaders[index]} lead the coordinators`);
      if (quorumProblem !== undefined) findings.push(quorumProblem);
      throw new Error(
        `${findings.join('; ')}. Data is served, but nothing about the cluster can change: ` +
          'start coordinators, with their data folders, until more than half are up',
      );
    }
    await sleep(POLL_MS);
  }
}

/**
 * Gateways still report a leader for two seconds after it dies, so this asks the coordinators for a decision. The request names a
 * node that does not exist and changes nothing, but even its rejection needs a quorum. Returns the problem, if there is one.
 */
async function probeQuorum({ gateways, connect }: CheckContext): Promise<string | undefined> {
  const client = await connect(gateways[0].address);
  const reply = client
    .run('CLUSTER', 'DRAIN', `${KEY_PREFIX}:nobody`, 'UNDO')
    .then(String, (error: Error) => error.message);
  const timeout = sleep(DECISION_LIMIT_MS, `no decision within ${DECISION_LIMIT_MS / 1000} s`, { ref: false });
  const outcome = await Promise.race([reply, timeout]);
  return outcome.includes('there is no node') ? undefined : outcome;
}

/** Checks every gateway's view of the services. */
async function checkServices({ gateways }: CheckContext): Promise<string> {
  const problems: string[] = [];
  let summary = '';
  for (const gateway of gateways) {
    const info = fieldsOf(await gateway.run('CLUSTER_INFO'));
    const placement = await readPlacement(gateway);
    // A storage node that was drained and stopped stays in the table for a minute.
    const storageNodes = placement.members.filter((member) => member.role === 'storage-node' && !isRetired(member));
    info['storage_nodes'] = storageNodes.length;
    const roles = ROLE_FIELDS.filter((role) => Number(info[role]) > 0);
    for (const role of roles) {
      const up = info[`${role}_up`];
      if (up !== info[role]) problems.push(`${gateway.name} sees ${up} of ${info[role]} ${role} up`);
    }
    if (info['state'] !== 'ok') problems.push(`${gateway.name} says that the cluster is ${info['state']}`);
    problems.push(...storageNodes.filter((node) => !isHealthy(node)).map(({ id, state }) => `${id} is ${state}`));
    if (placement.unowned > 0)
      problems.push(`${gateway.name} knows no owner of ${plural(placement.unowned, 'partition')}`);
    const counts = roles.map((role) => `${info[role]} ${role.replace('_', ' ')}`);
    summary = `${counts.join(', ')} up, ${info['partitions']} partitions served`;
  }
  if (problems.length > 0) throw new Error([...new Set(problems)].join('; '));
  return summary;
}

/** A fully drained node is healthy: an operator asked for that state. */
function isHealthy({ state, partitions }: Member): boolean {
  return state === 'up' || (state === 'draining' && partitions === 0);
}

/** The table changes while partitions move, so the gateways get time to agree. */
async function checkTableVersions({ gateways }: CheckContext): Promise<string> {
  const deadline = performance.now() + AGREEMENT_LIMIT_MS;
  for (;;) {
    const infos = await Promise.all(gateways.map(async (gateway) => fieldsOf(await gateway.run('CLUSTER_INFO'))));
    const clusters = new Set(infos.map((info) => info['cluster_id']));
    if (clusters.size > 1) throw new Error(`the gateways belong to different clusters: ${[...clusters].join(', ')}`);
    const versions = infos.map((info) => info['table_version']);
    if (new Set(versions).size === 1) return `version ${versions[0]} at ${plural(gateways.length, 'gateway')}`;
    if (performance.now() > deadline) throw new Error(`versions ${versions.join(', ')} at ${names(gateways)}`);
    await sleep(POLL_MS);
  }
}

/** Each gateway writes a share of the keys and then reads all of them. */
async function checkSameValues({ gateways }: CheckContext): Promise<string> {
  const keys = Array.from({ length: KEY_COUNT }, (_, index) => `${KEY_PREFIX}:key:${index}`);
  const valueOf = (key: string): string => `value of ${key}`;
  await Promise.all(keys.map((key, index) => gateways[index % gateways.length].run('SET', key, valueOf(key))));
  const problems: string[] = [];
  for (const gateway of gateways) {
    const values = await Promise.all(keys.map((key) => gateway.run('GET', key)));
    const wrong = values.findIndex((value, index) => value !== valueOf(keys[index]));
    if (wrong >= 0) problems.push(`${gateway.name} reads ${JSON.stringify(values[wrong])} under ${keys[wrong]}`);
  }
  await Promise.all(keys.map((key) => gateways[0].run('DEL', key)));
  if (problems.length > 0) throw new Error(problems.join('; '));
  return `${plural(keys.length, 'key')} read at ${plural(gateways.length, 'gateway')}`;
}

/** Each gateway is the writer, the reader and the deleter once. */
async function checkWriteReadDelete({ gateways }: CheckContext): Promise<string> {
  const key = `${KEY_PREFIX}:passed`;
  for (const [index, writer] of gateways.entries()) {
    const reader = gateways[(index + 1) % gateways.length];
    const deleter = gateways[(index + 2) % gateways.length];
    const value = `written at ${writer.name}`;
    await writer.run('SET', key, value);
    const read = await reader.run('GET', key);
    if (read !== value) {
      throw new Error(`${reader.name} reads ${JSON.stringify(read)}, which was ${JSON.stringify(value)}`);
    }
    const deleted = await deleter.run('DEL', key);
    if (deleted !== 1) throw new Error(`${deleter.name} deleted ${deleted} keys in place of 1`);
    const stale = await writer.run('GET', key);
    if (stale !== null) {
      throw new Error(`${writer.name} still reads ${JSON.stringify(stale)} after ${deleter.name} has deleted it`);
    }
  }
  return plural(gateways.length, 'round');
}

/** INCR is not idempotent, so the total reveals a command that was lost or executed twice. */
async function checkConcurrentIncrements({ gateways, connect, options }: CheckContext): Promise<string> {
  const { clients, increments } = options;
  const key = `${KEY_PREFIX}:counter`;
  const connections = await Promise.all(
    Array.from({ length: clients }, (_, index) => connect(gateways[index % gateways.length].address)),
  );
  const startedAt = performance.now();
  await Promise.all(
    connections.map(async (client) => {
      for (let done = 0; done < increments; done++) await client.run('INCR', key);
    }),
  );
  const seconds = (performance.now() - startedAt) / 1000;
  const total = Number(await gateways[0].run('GET', key));
  await gateways[0].run('DEL', key);
  const expected = clients * increments;
  if (total !== expected) {
    throw new Error(`${clients} clients with ${increments} increments each gave ${total}, not ${expected}`);
  }
  return `${clients} clients x ${increments} INCR = ${total}, in ${seconds.toFixed(1)} s`;
}
