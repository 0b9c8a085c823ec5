// Prepares a cluster for the removal of storage nodes: drains every storage node that --keep does not name, and exits with 0
// once none of them holds a replica and the new owners have the history. SIGTERM alone is not enough, because a stopping node
// expects to return and keeps its replicas.
// On failure, the drains that this program started are cancelled. The Helm chart runs it before each upgrade,
// and scale.sh runs it for Compose.
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

const USAGE = `usage: node scale-down.mjs --url GATEWAY_URL --keep ID,ID,... [--timeout SECONDS] [--allow-eviction]
         [--cacert FILE] [--cert FILE --key FILE] [--sni NAME]
--allow-eviction leaves the stores that may evict any entry out of the memory check.
--keep names all storage nodes and coordinators that stay. HC_PASSWORD is the password of the user "default".
Without it, the first of HC_REST_TOKENS is used.`;
const PASSWORD_ADVICE =
  'The cluster does not accept HC_PASSWORD. If you changed it, log in with the old one and run ' +
  'ACL SETUSER default ">NEW_PASSWORD" first (docs/operations/security.md#change-a-password).';
const POLL_MS = 1_000;
const REQUEST_TIMEOUT_MS = 10_000;
const MAX_OUTAGE_MS = 60_000;
const UNDO_ATTEMPTS = 5;
/** Eviction starts at 90 % by default, and partitions differ in size. */
const MAX_MEMORY_SHARE = 0.8;
/** The other refusals, such as 409 for a node that has just gone down, can pass. */
const PERMANENT_STATUSES = new Set([400, 401, 403]);

/** A failure that a retry cannot fix. */
class Refusal extends Error {}

function readOptions() {
  const string = { type: 'string' };
  const { values } = parseArgs({
    options: {
      url: string,
      keep: string,
      timeout: { ...string, default: '1800' },
      'allow-eviction': { type: 'boolean' },
      cacert: string,
      cert: string,
      key: string,
      sni: string,
    },
  });
  if (!/^https?:\/\//.test(values.url ?? '')) throw new Error('--url must be an http or https URL');
  if (!values.keep) throw new Error('--keep is required');
  if (!/^[1-9]\d*$/.test(values.timeout)) throw new Error('--timeout must be a positive number of seconds');
  const read = (path) => (path === undefined ? undefined : readFileSync(path));
  const password = process.env.HC_PASSWORD;
  const token = process.env.HC_REST_TOKENS?.split(',')[0].trim();
  return {
    url: new URL(values.url),
    keep: new Set(values.keep.split(',')),
    timeoutSeconds: Number(values.timeout),
    allowsEviction: values['allow-eviction'] === true,
    connection: {
      // A new connection for each request lets a load balancer choose another gateway.
      agent: false,
      auth: password ? `default:${password}` : undefined,
      headers: token && !password ? { authorization: `Bearer ${token}` } : {},
      ca: read(values.cacert),
      cert: read(values.cert),
      key: read(values.key),
      servername: values.sni,
    },
  };
}

async function call({ url, connection }, method, path) {
  const { request } = url.protocol === 'https:' ? https : http;
  const settings = { ...connection, method, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) };
  const response = await new Promise((resolve, reject) => {
    request(new URL(`/api/v1/${path}`, url), settings, resolve)
      .on('error', reject)
      .end();
  });
  const body = await text(response);
  if (response.statusCode < 300) return JSON.parse(body);
  const Failure = PERMANENT_STATUSES.has(response.statusCode) ? Refusal : Error;
  const advice = response.statusCode === 401 ? `\n${PASSWORD_ADVICE}` : '';
  throw new Failure(`${method} ${path} returned ${response.statusCode}: ${body}${advice}`);
}

const isRunning = ({ state }) => state !== 'down' && state !== 'left';
const idsOf = (nodes) => nodes.map(({ id }) => id).join(', ');
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

async function readCluster(options) {
  const { nodes, copies } = await call(options, 'GET', 'cluster');
  const { partitions } = await call(options, 'GET', 'cluster/partitions');
  if (nodes.every(({ role }) => role !== 'storage-node')) throw new Error('the gateway has no cluster table');
  const isKept = ({ id }) => options.keep.has(id);
  const storageNodes = nodes.filter(({ role }) => role === 'storage-node');
  const leaving = storageNodes.filter((node) => !isKept(node));
  // An outgoing owner is still part of the old majority, and a move's target is about to become an owner.
  const needs = (partition, id) =>
    partition.owners.includes(id) || partition.outgoing.includes(id) || partition.moving_to === id;
  return {
    replicas: copies.wanted,
    holders: storageNodes.filter((node) => node.copies > 0).length,
    leaving,
    undrained: leaving.filter((node) => isRunning(node) && node.state !== 'draining'),
    staying: storageNodes.filter((node) => isKept(node) && isRunning(node) && node.state !== 'draining'),
    leavingCoordinators: nodes.filter((node) => node.role === 'coordinator' && !isKept(node)),
    partitionsLeft: partitions.filter((partition) => leaving.some(({ id }) => needs(partition, id))).length,
  };
}

function checkCoordinators({ leavingCoordinators }) {
  if (leavingCoordinators.length === 0) return;
  throw new Refusal(
    `stopping ${idsOf(leavingCoordinators)} could leave the coordinators without a majority: ` +
      'first run CLUSTER FORGET <coordinator> FORCE for each, one at a time',
  );
}

function checkReplicas({ replicas, staying }) {
  if (staying.length >= replicas) return;
  throw new Refusal(
    `a store needs ${replicas} replicas, but only ${staying.length} of the remaining storage nodes are up`,
  );
}

/** Whether the store's policy may evict any of its entries. The statistics do not say how much a volatile store must keep. */
const isCache = ({ policy, eviction_scope: scope }) => policy !== 'noeviction' && scope === 'all';

function checkFit(what, usedBytes, limitBytes, hasCache) {
  if (limitBytes === 0 || usedBytes <= limitBytes * MAX_MEMORY_SHARE) return;
  const advice = hasCache
    ? 'so entries could be evicted: raise the memory limit, or pass --allow-eviction (scaleDown.allowEviction in the chart)'
    : 'and cannot all be evicted: raise the memory limit, or delete entries';
  throw new Refusal(
    `the ${usedBytes} bytes of ${what} exceed ${MAX_MEMORY_SHARE * 100} % of the ${limitBytes} bytes that would remain, ${advice}`,
  );
}

async function checkMemory(options, { staying, holders }) {
  if (staying.some((node) => node.capacity_bytes === undefined)) throw new Error('a memory limit is not known yet');
  const { stores } = await call(options, 'GET', 'stores');
  let [keptBytes, cachedBytes] = [0, 0];
  for (const store of stores) {
    const { name, engine, memory_limit_bytes: limitBytes } = store;
    // A tiered store moves values to disk instead of evicting them.
    if (engine === 'tiered' || (options.allowsEviction && isCache(store))) continue;
    const statistics = await call(options, 'GET', `stores/${encodeURIComponent(name)}/stats`);
    if (statistics.nodes === 0) throw new Error(`no storage node has reported on the store "${name}"`);
    // The statistics can leave out a node, which is then assumed to hold as much as the others.
    const factor = Math.max(1, holders / statistics.nodes);
    const usedBytes = Math.round((statistics.used_bytes - statistics.reclaimable_bytes) * factor);
    checkFit(`the store "${name}"`, usedBytes, limitBytes * staying.length, isCache(store));
    if (isCache(store)) cachedBytes += usedBytes;
    else keptBytes += usedBytes;
  }
  const capacityBytes = sum(staying.map((node) => node.capacity_bytes));
  checkFit('the stores that are not caches', keptBytes, capacityBytes, false);
  checkFit('all stores', keptBytes + cachedBytes, capacityBytes, true);
}

/** Counts the replicas that still wait for their history. */
async function countAwaitedHistories(options, { staying }) {
  const { stores } = await call(options, 'GET', 'stores');
  let count = 0;
  for (const { name } of stores.filter((store) => store.history_ms > 0)) {
    const statistics = await call(options, 'GET', `stores/${encodeURIComponent(name)}/stats`);
    if (statistics.nodes < staying.filter((node) => node.copies > 0).length)
      throw new Error(`not all storage nodes have reported on the store "${name}"`);
    count += statistics.history_awaited_shards;
  }
  return count;
}

class ScaleDown {
  /** The nodes that this run has told to drain. */
  started = new Set();
  isInterrupted = false;
  needsMemoryCheck = true;
  progress = '';

  constructor(options) {
    this.options = options;
  }

  async run() {
    const { timeoutSeconds } = this.options;
    const deadlineMs = performance.now() + timeoutSeconds * 1_000;
    let lastSuccessMs = performance.now();
    while (!this.isInterrupted) {
      try {
        if (await this.step()) return;
        lastSuccessMs = performance.now();
      } catch (error) {
        if (error instanceof Refusal || performance.now() - lastSuccessMs > MAX_OUTAGE_MS) throw error;
        this.report(`retrying: ${error.message}`);
      }
      if (performance.now() > deadlineMs) throw new Error(`not finished after ${timeoutSeconds} s; ${this.progress}`);
      await sleep(POLL_MS);
    }
    throw new Error('interrupted');
  }

  /** Returns whether the nodes can be stopped. A restart cancels a node's drain, so every step repeats the request. */
  async step() {
    const cluster = await readCluster(this.options);
    const { leaving, undrained, partitionsLeft } = cluster;
    checkCoordinators(cluster);
    if (undrained.length === 0 && partitionsLeft === 0) {
      const awaited = leaving.some(isRunning) ? await countAwaitedHistories(this.options, cluster) : 0;
      if (awaited > 0) {
        this.report(`${awaited} replicas still wait for their history`);
        return false;
      }
      this.report(leaving.length === 0 ? 'no storage node is being removed' : `safe to stop: ${idsOf(leaving)}`);
      return true;
    }
    checkReplicas(cluster);
    // Only before the first move, because a moving partition is counted on both nodes.
    if (this.needsMemoryCheck) await checkMemory(this.options, cluster);
    this.needsMemoryCheck = false;
    for (const { id } of undrained) {
      this.started.add(id);
      await call(this.options, 'POST', `cluster/nodes/${id}/drain`);
    }
    const nodes = leaving.map((node) => (isRunning(node) ? node.id : `${node.id} (${node.state})`));
    this.report(`${partitionsLeft} partitions are still on ${nodes.join(', ')}`);
    return false;
  }

  async undo() {
    for (let attempt = 0; attempt < UNDO_ATTEMPTS && this.started.size > 0; attempt++) {
      if (attempt > 0) await sleep(POLL_MS);
      for (const id of this.started) {
        await call(this.options, 'DELETE', `cluster/nodes/${id}/drain`).then(
          () => this.started.delete(id),
          (error) => this.report(`retrying: ${error.message}`),
        );
      }
    }
    for (const id of this.started) console.error(`${id} may still be draining: run CLUSTER DRAIN ${id} UNDO`);
  }

  report(progress) {
    if (progress !== this.progress) console.log(progress);
    this.progress = progress;
  }
}

async function main() {
  let scaleDown;
  try {
    scaleDown = new ScaleDown(readOptions());
  } catch (error) {
    console.error(`${error.message}\n${USAGE}`);
    return 2;
  }
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => (scaleDown.isInterrupted = true));
  try {
    await scaleDown.run();
    return 0;
  } catch (error) {
    console.error(`do not remove any node: ${error.message}`);
    await scaleDown.undo();
    return 1;
  }
}

process.exitCode = await main();
