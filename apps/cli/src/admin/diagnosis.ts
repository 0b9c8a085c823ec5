/** The rules of `doctor` and `status`: what is wrong with a cluster, and what to do about it. */
import {
  busyWorkOf,
  isRetired,
  isRunning,
  namesIn,
  pairsIn,
  type ClusterReport,
  type ClusterState,
  type Member,
} from './cluster-state.js';
import { missingContainers } from './compose-findings.js';
import { delayFindings } from './delay-findings.js';
import { failoverFindings } from './failover-findings.js';
import { type AdminError, OldServerError } from './failures.js';
import { type Finding, SEVERITIES } from './finding.js';
import { percentText, plural, sizeText } from './format.js';
import { historyFindings, withoutHistorySymptoms } from './history-findings.js';
import { levelFindings } from './loss-findings.js';
import { doubtfulRetentions } from './retention-findings.js';
import { RUNBOOKS, type Runbook } from './runbooks.js';
import { sicknessFindings } from './sickness-findings.js';
import type { Store } from './stores.js';

const NODE_MEMORY_WARNING_RATIO = 0.95;
/** Disk space is low below both of these. That is at least twice the space at which writes are refused. */
const LOW_DISK_RATIO = 0.2;
const LOW_DISK_BYTES = 2 * 1024 ** 3;

export type Health = 'ok' | 'degraded' | 'critical';

export type { Finding };

/** Returns the most severe findings first. */
export function diagnose(state: ClusterState, stores: readonly Store[] = [], nowMs: number = Date.now()): Finding[] {
  if (state.info['coordinators_lost']) return [LOST_COORDINATOR_DATA];
  const seesNoPeer = state.leader === null && state.members.length > 0 && !state.members.some(isRunningPeer);
  // A gateway that sees no running peer knows nothing about the other members.
  if (seesNoPeer) return [ISOLATED_GATEWAY];
  const findings = [
    ...availability(state),
    ...lostStores(state),
    ...delayFindings(state.members),
    ...missingContainers(state.members),
    ...sicknessFindings(state, stores),
    ...state.members.flatMap((member) => [...membership(member, state), ...storageNode(member, state)]),
    ...state.members.filter(isRunning).flatMap((member) => [...diskSpace(member)]),
    ...busyNodes(state),
    ...replication(state),
    ...storeFindings(state, stores, nowMs),
    ...volatileReplicas(state, stores),
    ...unreplicatedTiers(stores),
    ...failoverFindings(state, stores),
    ...maintenance(state),
  ];
  return bySeverity(withoutHistorySymptoms(findings));
}

/** The findings that need no knowledge of the members or of other stores. */
export function storeFindings(report: ClusterReport, stores: readonly Store[], nowMs: number = Date.now()): Finding[] {
  return [
    ...storeMemory(stores),
    ...durableStores(report, stores),
    ...levelFindings(report, stores),
    ...historyFindings(stores, nowMs),
    ...doubtfulRetentions(stores),
  ];
}

export function bySeverity(findings: readonly Finding[]): Finding[] {
  return findings.toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}

export function healthOf(findings: readonly Finding[]): Health {
  if (findings.some(({ severity }) => severity === 'critical')) return 'critical';
  return findings.some(({ severity }) => severity === 'warning') ? 'degraded' : 'ok';
}

/** Explains why the cluster's state could not be read. */
export function accessFinding(error: AdminError): Finding {
  const { kind, message } = error;
  const finding = (code: string, action: string, runbook: Runbook): Finding => ({
    severity: 'critical',
    code,
    problem: message,
    action,
    runbook,
  });
  if (error instanceof OldServerError) {
    return finding(
      'server-too-old',
      "Use the hypercache command of the server's release, or upgrade the server.",
      RUNBOOKS.fullStop,
    );
  }
  if (kind === 'denied' && message.includes('NOPERM')) {
    return finding('not-permitted', 'Use a user who may run CLUSTER, STORE LIST and STORE INFO.', RUNBOOKS.rules);
  }
  if (kind === 'denied') {
    const action = 'Check --user, and the password in --password, HC_PASSWORD or HC_PASSWORD_FILE.';
    return finding('login-failed', action, RUNBOOKS.users);
  }
  if (kind === 'unreachable' && /certificate|SSL|TLS/.test(message)) {
    const action = 'Check that the port uses TLS, and check --cacert, --sni, --cert and --key.';
    return finding('tls-failed', action, RUNBOOKS.tls);
  }
  if (kind === 'unreachable') {
    const action = "Check that --gateways names a running gateway's Redis port. Add --tls if that port uses TLS.";
    return finding('gateway-unreachable', action, RUNBOOKS.unreachable);
  }
  const action =
    "Read /readyz on the gateway's admin port. A new gateway needs NATS and a majority of the coordinators.";
  return finding('gateway-not-ready', action, RUNBOOKS.unreachable);
}

const LOST_COORDINATOR_DATA: Finding = {
  severity: 'critical',
  code: 'coordinator-data-lost',
  problem: 'The coordinators have lost their data, so no failover is possible. The storage nodes still have theirs.',
  action: 'Restart no storage node or gateway. Run "hypercache backup" while they serve, then "hypercache recover".',
  runbook: RUNBOOKS.lostCoordinators,
};

const ISOLATED_GATEWAY: Finding = {
  severity: 'critical',
  code: 'gateway-isolated',
  problem: 'This gateway hears no coordinator and no storage node.',
  action: 'Check that NATS is running and that the gateway can reach it. Otherwise start the other services.',
  runbook: RUNBOOKS.natsOutage,
};

function isRunningPeer(member: Member): boolean {
  return member.role !== 'gateway' && isRunning(member);
}

function* availability({ leader, info, unowned, members }: ClusterState): Iterable<Finding> {
  const refused = namesIn(info['refused_stores']);
  if (info['unavailable_reason'] !== undefined) {
    const [reason, advice] = info['unavailable_reason'].split('; ');
    yield {
      severity: 'critical',
      code: 'data-unavailable',
      problem: `Some keys cannot be read or written in these stores: ${refused.join(', ')}. ${reason}.`,
      action: `On ${namesIn(info['incomplete_nodes']).join(', ')}: ${advice}.`,
      runbook: RUNBOOKS.incompleteReplicas,
    };
  } else if (refused.length > 0 || unowned > 0) {
    const owners = members.filter(({ partitions }) => partitions > 0);
    const isMajorityLost = owners.filter(isRunning).length * 2 <= owners.length;
    yield {
      severity: 'critical',
      code: 'data-unavailable',
      problem:
        refused.length > 0
          ? `Some keys cannot be read or written in these stores: ${refused.join(', ')}.`
          : `No storage node owns ${plural(unowned, 'partition')}.`,
      action: 'Start the missing storage nodes with their data folders. Forget a node only if it will not return.',
      runbook: isMajorityLost ? RUNBOOKS.lostMajority : RUNBOOKS.lostNode,
    };
  }
  if (leader === null) {
    yield {
      severity: 'critical',
      code: 'no-quorum',
      problem: 'The coordinators have no leader, so failovers and cluster changes have stopped.',
      action: 'Start coordinators with their data folders until more than half are up, and check that they reach NATS.',
      runbook: RUNBOOKS.lostCoordinators,
    };
  }
}

function* lostStores({ members }: ClusterState): Iterable<Finding> {
  const ids = members.filter((member) => member.knows_lost_stores === true).map(({ id }) => id);
  if (ids.length === 0) return;
  yield {
    severity: 'warning',
    code: 'stores-lost',
    problem: `The coordinators have forgotten stores that existed on ${ids.join(', ')}. Recent users and settings may be lost too.`,
    action: 'Create the missing stores again, and restore their keys from a backup. Any new store ends this warning.',
    runbook: RUNBOOKS.lostCoordinatorFolders,
  };
}

function* membership(member: Member, { info }: ClusterState): Iterable<Finding> {
  if (isRunning(member) || isRetired(member)) return;
  const { id: node, role, state, partitions } = member;
  const condition = { left: 'was stopped', suspect: 'does not respond' }[state] ?? `is ${state}`;
  const common = { severity: 'warning', node } as const;
  if (namesIn(info['held_back_ms']).some((held) => held.startsWith(`${node}=`))) {
    yield {
      ...common,
      code: 'node-flapping',
      problem: `${node} has failed repeatedly, so the coordinators keep it down for a while.`,
      action: 'Find the cause in its log. It is admitted again once it has been stable.',
      runbook: RUNBOOKS.unreachable,
    };
  } else if (role === 'storage-node') {
    const isHung = pairsIn(info['sick_nodes']).get(node) === 'hung-disk';
    const remedy = isHung ? 'It returns once its disk responds, if it still runs.' : 'Start it with its data folder.';
    yield {
      ...common,
      code: 'storage-node-down',
      problem: `Storage node ${node} ${condition}. It owns ${plural(partitions, 'partition')}.`,
      action: `${remedy} If it will not return, run CLUSTER FORGET ${node} and add a new node.`,
      runbook: RUNBOOKS.lostNode,
    };
  } else if (role === 'coordinator') {
    yield {
      ...common,
      code: 'coordinator-down',
      problem: `Coordinator ${node} ${condition}.`,
      action: 'Start it with its data folder, or replace it if the folder is lost.',
      runbook: RUNBOOKS.lostCoordinators,
    };
  } else {
    yield {
      ...common,
      code: 'gateway-down',
      problem: `Gateway ${node} ${condition}.`,
      action: `Start it again, or remove it with CLUSTER FORGET ${node}. Its clients can use any other gateway.`,
      runbook: RUNBOOKS.unreachable,
    };
  }
}

function* storageNode(member: Member, { info }: ClusterState): Iterable<Finding> {
  if (member.role !== 'storage-node' || !isRunning(member)) return;
  const { id: node } = member;
  const warning = (code: string, problem: string, action: string, runbook: Runbook): Finding => ({
    severity: 'warning',
    code,
    node,
    problem: `${node} ${problem}.`,
    action,
    runbook,
  });
  if (member.log_unwritable === true) {
    const action = 'Free space on its disk or repair the disk. Never delete files in the data folder.';
    yield { ...warning('log-unwritable', 'cannot write its log', action, RUNBOOKS.fullDisk), severity: 'critical' };
  }
  if (member.checkpoint_failed === true) {
    const action = 'Read the error in its log and check the free disk space. Then run BGSAVE.';
    yield warning('checkpoint-failed', 'could not write its last checkpoint', action, RUNBOOKS.checkpoints);
  }
  if (member.has_rdb_file === true) {
    const problem = 'has an RDB file in its data folder, which SAVE and BGSAVE do not keep current';
    const action = 'Back up with redis-cli --rdb or hypercache backup, and move that file out of the folder.';
    yield warning('rdb-file-stale', problem, action, RUNBOOKS.rdbFile);
  }
  if (namesIn(info['lagging_replicas']).includes(node)) {
    const action = 'Wait if it has just started. Otherwise check its CPU, disk and memory.';
    yield warning('replica-lagging', 'lags behind its primaries', action, RUNBOOKS.replicationLag);
  }
  if (member.clock_error_ms) {
    const problem = `has a clock that differs from the others by ${Math.abs(member.clock_error_ms)} ms`;
    yield warning('clock-skew', problem, 'Repair time synchronization on its machine.', RUNBOOKS.clockSkew);
  }
  const usage = member.limit_bytes ? (member.used_bytes ?? 0) / member.limit_bytes : 0;
  if (usage >= NODE_MEMORY_WARNING_RATIO) {
    const action = 'Raise memory.node_limit, delete entries or add storage nodes, unless evictions are intended.';
    const problem = `uses ${percentText(usage)} of its memory limit. At the limit, its stores refuse writes unless their policy evicts`;
    yield { ...warning('node-memory-full', problem, action, RUNBOOKS.nodeMemory), severity: 'notice' };
  }
}

function* diskSpace(member: Member): Iterable<Finding> {
  const { id: node, disk_free_bytes: freeBytes, disk_capacity_bytes: capacityBytes } = member;
  if (freeBytes === null || capacityBytes === null) return;
  const free = `${sizeText(freeBytes)} of ${sizeText(capacityBytes)} are free`;
  const action = 'Enlarge the volume or remove unrelated files. Never delete files in the data folder.';
  const advice = { node, action, runbook: RUNBOOKS.fullDisk };
  if (member.disk_full === true) {
    yield { severity: 'critical', code: 'disk-full', problem: `The disk of ${node} is full: ${free}.`, ...advice };
  } else if (freeBytes < Math.min(LOW_DISK_RATIO * capacityBytes, LOW_DISK_BYTES)) {
    yield {
      severity: 'warning',
      code: 'disk-space-low',
      problem: `The disk of ${node} is nearly full: ${free}.`,
      ...advice,
    };
  }
}

function* busyNodes(state: ClusterState): Iterable<Finding> {
  for (const [node, work] of busyWorkOf(state)) {
    // A disk that hangs for long has its own finding.
    if (work === 'disk') continue;
    const isScript = work === 'script' || work === 'function';
    yield {
      severity: 'notice',
      code: 'node-busy',
      node,
      problem: `${node} is busy with long work (${work}), and its clients are waiting.`,
      action: isScript
        ? `Wait, or stop it with ${work.toUpperCase()} KILL.`
        : 'Wait. SLOWLOG GET shows the request afterwards.',
      runbook: RUNBOOKS.busyNode,
    };
  }
}

function* replication({ info, underReplicated, partitions }: ClusterState): Iterable<Finding> {
  if (underReplicated === 0) return;
  const [wanted, possible] = [Number(info['copies_wanted']), Number(info['copies_possible'])];
  yield {
    severity: 'warning',
    code: 'under-replicated',
    problem: `${underReplicated} of ${partitions} partitions have fewer live replicas than their stores require.`,
    action:
      possible < wanted
        ? `Add storage nodes: the stores require ${wanted} replicas, and the cluster can hold ${possible}.`
        : 'Start the missing nodes, or follow their replacement with CLUSTER MOVES.',
    runbook: RUNBOOKS.underReplicated,
  };
}

function* durableStores({ info }: ClusterReport, stores: readonly Store[]): Iterable<Finding> {
  for (const store of stores.filter((each) => Boolean(each['durable']))) {
    if (info['copies_possible'] !== '1' && store['replicas_in_effect'] !== 1) continue;
    yield {
      severity: 'critical',
      code: 'durable-store-read-only',
      problem: `The durable store ${String(store['name'])} has only one replica, so it refuses writes.`,
      action:
        'Run at least three storage nodes, and wait until they have their replicas. STORE INFO shows the progress.',
      runbook: RUNBOOKS.underReplicated,
    };
  }
}

function* volatileReplicas({ members }: ClusterState, stores: readonly Store[]): Iterable<Finding> {
  const names = stores.filter((each) => Boolean(each['durable'])).map(({ name }) => String(name));
  if (names.length === 0) return;
  for (const { id, persistent, partitions } of members.filter(isRunning)) {
    if (persistent !== false || partitions === 0) continue;
    yield {
      severity: 'warning',
      code: 'durable-store-not-persisted',
      node: id,
      problem: `${id} has no persistence, but holds ${plural(partitions, 'partition')} of durable stores: ${names.join(', ')}.`,
      action: 'Set persistence.enabled on it and restart it, or add a storage node that has persistence.',
      runbook: RUNBOOKS.durability,
    };
  }
}

/** A tiered store does not get the cluster's replication factor by default. */
function* unreplicatedTiers(stores: readonly Store[]): Iterable<Finding> {
  const factor = Math.max(...stores.map(({ replicas }) => Number(replicas ?? 1)));
  for (const { name, engine, replicas } of stores) {
    if (engine !== 'tiered' || replicas !== 1 || factor === 1) continue;
    yield {
      severity: 'notice',
      code: 'tiered-store-unreplicated',
      problem: `The tiered store ${String(name)} has one replica, so it does not survive the loss of a storage node.`,
      action: `Run STORE ALTER ${String(name)} REPLICAS ${factor}, unless that is intended.`,
      runbook: RUNBOOKS.durability,
    };
  }
}

function* storeMemory(stores: readonly Store[]): Iterable<Finding> {
  for (const store of stores.filter(({ health }) => health === 'full')) {
    yield {
      severity: 'warning',
      code: 'store-full',
      problem: `Store ${String(store['name'])} is full, so writes wait for evictions or are refused.`,
      action: 'Raise its memory limit, delete entries, or add storage nodes.',
      runbook: RUNBOOKS.storeMemory,
    };
  }
  const error = stores.map((store) => store['statistics_error']).find((text) => text !== undefined);
  if (error !== undefined) {
    yield {
      severity: 'warning',
      code: 'requests-failing',
      problem: `A request to all storage nodes failed: ${String(error)}`,
      action: 'Resolve the other findings first. If there are none, check the load of the storage nodes and of NATS.',
      runbook: RUNBOOKS.timeouts,
    };
  }
}

function* maintenance({ members, info, movesActive, movesPending }: ClusterState): Iterable<Finding> {
  const notice = (code: string, problem: string, action: string, runbook: Runbook): Finding => ({
    severity: 'notice',
    code,
    problem,
    action,
    runbook,
  });
  const { storageNodes, upgrade, durability, unreachable } = RUNBOOKS;
  const running = members.filter(isRunning);
  for (const { id, partitions } of running.filter(({ state }) => state === 'draining')) {
    const problem = partitions === 0 ? 'is drained' : `is draining, with ${plural(partitions, 'partition')} left`;
    const action = `Stop it once it is drained, or return it to service with "hypercache drain ${id} --undo".`;
    yield { ...notice('node-draining', `${id} ${problem}.`, action, storageNodes), node: id };
  }
  if (info['rebalance_stopped'] === '1') {
    yield notice('rebalancing-stopped', 'Rebalancing is stopped.', 'Resume it with CLUSTER REBALANCE.', storageNodes);
  } else if (movesActive > 0) {
    const problem = `Partitions are moving: ${movesActive} active, ${movesPending} pending.`;
    yield notice('rebalancing', problem, 'Wait for the moves before you stop a storage node.', storageNodes);
  }
  const absent = Number(info['absent_members'] ?? 0);
  if (absent > 0) {
    const problem = `${plural(absent, 'node')} in cluster.members never joined.`;
    const action = 'INFO hypercache names them. Start them, or remove them from the setting.';
    yield { ...notice('members-absent', problem, action, unreachable), severity: 'warning' };
  }
  const versions = new Set(running.flatMap(({ version }) => version || []));
  if (versions.size > 1) {
    const problem = `The members run different releases: ${[...versions].join(', ')}.`;
    yield notice('mixed-versions', problem, 'Finish the upgrade.', upgrade);
  }
  const volatile = running.filter(({ persistent }) => persistent === false).map(({ id }) => id);
  if (volatile.length > 0) {
    const action = 'Set persistence.enabled if their data must survive a restart, or if a store is durable.';
    yield notice('persistence-off', `Persistence is off on ${volatile.join(', ')}.`, action, durability);
  }
}
