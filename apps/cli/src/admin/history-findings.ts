/** The findings of `doctor` about histories: what they have lost, and what threatens them. */
import type { HistoryValues } from '#libs/commands';
import { isoText, LOSS_CAUSES, type LossCause } from '#libs/data/history';
import { fieldsOf, listOf } from '#libs/tools/client';
import { unlessRefused } from './failures.js';
import type { Finding } from './finding.js';
import { durationText, plural, sizeText } from './format.js';
import type { Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';
import type { Store } from './stores.js';

const MIB = 1024 ** 2;
/** Writers wait from half of this lag on, so their load alone does not reach it. */
const LARGE_LAG_BYTES = 64 * MIB;
/** The share of MAXHISTORY that the current values may take. The alert and the console use the same one. */
const NEAR_LIMIT_RATIO = 0.5;
/** An advised limit is at least this multiple of the current values. */
const ADVISED_FACTOR = 3;
const UNNAMED_NODE = 'a storage node';

const LOSS_ADVICE: Readonly<Record<LossCause, string>> = {
  'size-limit': 'Raise MAXHISTORY.',
  'not-supplied': 'Drain a storage node before you remove it, and keep three replicas.',
  'log-gap': 'Look for errors of the event log in the logs of the storage nodes.',
  lag: 'Give the storage nodes faster disks, and keep space free on them.',
  'too-large': 'Keep MAXHISTORY above twice the data of a storage node.',
  missing: 'Check the disk. Never delete files in the data folder.',
  damaged: 'Check the disk.',
};

/** A store's statistics on one node. If `node` is missing, they cover all nodes. */
interface NodeReport {
  readonly node?: string;
  readonly values: Store;
}

/** A store whose statistics are unavailable lacks the fields. */
function figure(values: Store, name: keyof HistoryValues | 'history_ms' | 'max_history_bytes'): number {
  return Number(values[name] ?? 0);
}

function reportsOf(store: Store): readonly NodeReport[] {
  return (store['node_reports'] as NodeReport[] | undefined) ?? [{ values: store }];
}

/** Adds each node's report to the stores that keep a history, so that findings can name nodes. A refusal only loses the names. */
export function withNodeReports(gateway: Gateway, stores: readonly Store[]): Promise<Store[]> {
  const extended = async (store: Store): Promise<Store> => {
    if (figure(store, 'history_ms') === 0 || store['statistics_error'] !== undefined) return store;
    const reply = await unlessRefused(gateway.run('HC.STOREREPORT', String(store['name'])), /^/);
    if (reply === undefined) return store;
    // A node may reply more than once.
    const reports = new Map<string, NodeReport>();
    for (const [id, ofStores] of listOf(reply).map(listOf)) {
      const [, values] = listOf(listOf(ofStores)[0]);
      reports.set(String(id), { node: String(id), values: fieldsOf(values) });
    }
    return { ...store, node_reports: [...reports.values()] };
  };
  return Promise.all(stores.map(extended));
}

export function historyFindings(stores: readonly Store[], nowMs: number): Finding[] {
  const kept = stores.filter((store) => figure(store, 'history_ms') > 0);
  return [...disks(kept), ...kept.flatMap((store) => [...damage(store), ...losses(store), ...size(store, nowMs)])];
}

/** Reads of a broken history are late or fail, which makes its node look slow. Only the cause is reported. */
export function withoutHistorySymptoms(findings: readonly Finding[]): Finding[] {
  const causes = findings.filter(({ code }) => code === 'history-disk-failing' || code === 'history-damaged');
  return findings.filter(({ code, node }) => code !== 'node-slow' || !causes.some((cause) => cause.node === node));
}

/** All stores of a node share one disk and one event log, so each of these findings is made once per node. */
function* disks(stores: readonly Store[]): Iterable<Finding> {
  const reports = stores.flatMap(reportsOf);
  for (const node of new Set(reports.map((report) => report.node))) {
    const own = reports.filter((report) => report.node === node);
    const most = (name: keyof HistoryValues): number => Math.max(...own.map(({ values }) => figure(values, name)));
    const common = { severity: 'warning', ...(node && { node }), runbook: RUNBOOKS.historyDisk } as const;
    // A node that receives partitions logs them in bursts.
    const lagBytes = most('history_awaited_shards') > 0 ? 0 : most('history_lag_bytes');
    if (most('history_failing_nodes') > 0) {
      yield {
        ...common,
        code: 'history-disk-failing',
        problem: `The history on ${node ?? UNNAMED_NODE} is unavailable, because its disk is full, fails or hangs.`,
        action: "Read the error in the node's log, and free space or repair the disk. Versions are lost if this lasts.",
      };
    } else if (lagBytes > LARGE_LAG_BYTES) {
      yield {
        ...common,
        code: 'history-lagging',
        problem: `The history on ${node ?? UNNAMED_NODE} is ${sizeText(lagBytes)} behind the event log, so its reads and the writes wait.`,
        action: 'Wait if the node has just started. Otherwise give it a faster disk, or write less.',
      };
    }
    if (most('history_file_repairs') > 0) {
      yield {
        ...common,
        severity: 'notice',
        code: 'history-files-repaired',
        problem: `Files of the history on ${node ?? UNNAMED_NODE} were damaged. Their intact parts were kept.`,
        action: "Check the node's disk, and replace it if this recurs. A restart of the node clears this notice.",
        runbook: RUNBOOKS.historyDamaged,
      };
    }
  }
}

function* damage(store: Store): Iterable<Finding> {
  for (const { node, values } of reportsOf(store)) {
    const subject = `The history of store ${String(store['name'])} on ${node ?? UNNAMED_NODE}`;
    const common = { ...(node && { node }), runbook: RUNBOOKS.historyDamaged };
    const [damaged, repairs] = [figure(values, 'history_damaged_shards'), figure(values, 'history_repairs')];
    if (damaged > 0) {
      yield {
        severity: 'warning',
        code: 'history-damaged',
        problem: `${subject} is damaged in ${plural(damaged, 'partition')}.`,
        action: "Check the node's disk. If the store has replicas, keep their nodes running: the repair needs them.",
        ...common,
      };
    } else if (repairs > 0) {
      yield {
        severity: 'notice',
        code: 'history-repaired',
        problem: `${subject} was damaged in ${plural(repairs, 'partition')}, and has been repaired from other owners.`,
        action: "Check the node's disk, and replace it if this recurs. A restart of the node clears this notice.",
        ...common,
      };
    }
  }
}

function* losses(store: Store): Iterable<Finding> {
  const partitions = figure(store, 'history_lost_shards');
  if (partitions === 0) return;
  const untilMs = figure(store, 'history_lost_ms');
  // A later release may report a cause that this one does not know.
  const cause = (Object.keys(LOSS_CAUSES) as LossCause[]).find((each) => each === store['history_loss_cause']);
  const { where, named } = nodesWith(store, 'history_lost_shards');
  yield {
    severity: 'warning',
    code: 'history-lost',
    ...named,
    problem:
      `The history of store ${String(store['name'])}${where} has lost the versions before ${isoText(untilMs)} ` +
      `in ${plural(partitions, 'partition')}${cause ? `, because ${LOSS_CAUSES[cause].text}` : ''}.`,
    action:
      `${cause ? LOSS_ADVICE[cause] : 'Read the logs of the storage nodes.'} Use a backup for earlier times. ` +
      `The retention is complete again at ${isoText(untilMs + figure(store, 'history_ms'))}.`,
    runbook: RUNBOOKS.historyShort,
  };
}

/** The findings about MAXHISTORY share one remedy, so only the worst is reported. */
function* size(store: Store, nowMs: number): Iterable<Finding> {
  const name = String(store['name']);
  const neededBytes = figure(store, 'history_needed_bytes');
  const limitBytes = figure(store, 'history_limit_bytes') || figure(store, 'max_history_bytes');
  const [cutMs, retentionMs] = [figure(store, 'history_cut_ms'), figure(store, 'history_ms')];
  const limit = `${sizeText(limitBytes)} per storage node`;
  const raise = `Check the free disk space, and run STORE ALTER ${name} MAXHISTORY ${advisedLimit(neededBytes, limitBytes)}`;
  if (figure(store, 'history_suspended_nodes') > 0) {
    const { where, named } = nodesWith(store, 'history_suspended_nodes');
    yield {
      severity: 'warning',
      code: 'history-suspended',
      ...named,
      problem: `The history of store ${name}${where} was discarded and records nothing, because the current values alone exceeded its limit of ${limit}.`,
      action: `${raise}. That begins a new history.`,
      runbook: RUNBOOKS.historyShort,
    };
  } else if (cutMs > 0) {
    // This machine's clock may differ from those of the storage nodes.
    const reachMs = Math.min(Math.max(nowMs - cutMs, 0), retentionMs);
    const isNear = neededBytes > NEAR_LIMIT_RATIO * limitBytes;
    yield {
      severity: 'warning',
      code: 'history-cut-short',
      problem:
        `The history of store ${name} reaches back ${durationText(reachMs)} of its ${durationText(retentionMs)} retention, ` +
        `because it is limited to ${limit}.`,
      action: isNear
        ? `${raise}. The current values take about ${sizeText(neededBytes)}, and the whole history is discarded if they outgrow the limit.`
        : `${raise} or more, or shorten the retention with HISTORY <time>. After a raise, this warning stays until the history has grown back to its retention.`,
      runbook: RUNBOOKS.historyRetention,
    };
  } else if (neededBytes > NEAR_LIMIT_RATIO * limitBytes) {
    yield {
      severity: 'warning',
      code: 'history-near-limit',
      problem:
        `The current values of store ${name} take about ${sizeText(neededBytes)} of its history's limit of ${limit}. ` +
        'If they outgrow it, the whole history is discarded.',
      action: `${raise}.`,
      runbook: RUNBOOKS.historyNearLimit,
    };
  }
}

/** Returns a power of two, as an argument of STORE ALTER. */
function advisedLimit(neededBytes: number, limitBytes: number): string {
  const mebibytes = 2 ** Math.ceil(Math.log2(Math.max(ADVISED_FACTOR * neededBytes, 2 * limitBytes, MIB) / MIB));
  return mebibytes < 1024 ? `${mebibytes}mb` : `${mebibytes / 1024}gb`;
}

/** Returns the nodes that report the value, as a phrase and, if there is only one, as the field of a finding. */
function nodesWith(store: Store, name: keyof HistoryValues): { where: string; named: Pick<Finding, 'node'> } {
  const nodes = reportsOf(store).flatMap(({ node, values }) => (figure(values, name) > 0 ? (node ?? []) : []));
  return {
    where: nodes.length > 0 ? ` on ${nodes.toSorted().join(', ')}` : '',
    named: nodes.length === 1 ? { node: nodes[0] } : {},
  };
}
