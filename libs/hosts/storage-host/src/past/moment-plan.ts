/** Decides from which log each group of a past moment is read, and up to which record. See docs/internals/backup.md. */
import type { ClusterTable, TableStore } from '#libs/control/cluster';
import { comparePositions, type Position } from '#libs/durability/ownership';
import { factorOf, groupOf, partitionOf } from '#libs/durability/replication';
import { Lineage } from './lineage.js';
import { factorAt } from './moment-filter.js';
import type { MomentScan, TransactionStep } from './moment-scan.js';

const EMPTY: Position = { epoch: 0, sequence: 0 };

export interface GroupCut {
  readonly scan: MomentScan;
  /** The last record that counts. */
  sequence: number;
  /** The time up to which that log has all later records of the group too. */
  readonly knownUntilMs: number;
}

export interface Moment {
  readonly table: ClusterTable;
  readonly stores: readonly TableStore[];
  readonly atMs: number;
}

export interface MomentPlan extends Moment {
  /** A group that was still empty has no cut. */
  readonly cuts: ReadonlyMap<number, GroupCut>;
  /** The ids of the transactions that count, even where they are only prepared. */
  readonly committed: ReadonlySet<string>;
  /** The partitions that the logs lack, in ascending order. The plan is valid only if there are none. */
  readonly missing: readonly number[];
  /** Set if the logs do not reach back to the moment. */
  readonly earliestMs: number | undefined;
}

export function planMoment(moment: Moment, scans: readonly MomentScan[]): MomentPlan {
  const { table, stores, atMs } = moment;
  const factors = [...new Set(stores.map((store) => factorAt(store, atMs)))];
  const groups = table.partitions.flatMap((_, partition) => factors.map((factor) => groupOf(partition, factor)));
  const starts = groupedBy(
    scans.flatMap((scan) => scan.starts),
    ({ group }) => group,
  );
  const lineages = new Map(groups.map((group) => [group, new Lineage(starts.get(group) ?? [])]));
  const cuts = new Map<number, GroupCut>();
  const missing: number[] = [];
  for (const [group, lineage] of lineages) {
    const { scan, position } = furthestOwner(group, scans, lineage);
    const lacksEpoch = lineage.starts.some(({ epoch, wallMs }) => wallMs <= atMs && epoch > position.epoch);
    if (lacksEpoch || !isLastBefore(moment, scans, group, position)) missing.push(group);
    else if (scan !== undefined)
      cuts.set(group, { scan, sequence: position.sequence, knownUntilMs: knownUntilMs(scan, scans, group) });
  }
  const counts = (scan: MomentScan, step: TransactionStep): boolean =>
    step.sequence === 0 ? cuts.get(step.group)?.scan === scan : lineages.get(step.group)?.lastUpTo(step) === step;
  const steps = scans.flatMap((scan) => [...scan.steps.values()].filter((step) => counts(scan, step)));
  const committed = missing.length === 0 ? settleTransactions(steps, cuts) : new Set<string>();
  for (const [group, { scan, sequence }] of cuts) if (sequence < (scan.floors.get(group) ?? 0)) missing.push(group);
  const partitions = [...new Set(missing.map(partitionOf))].toSorted((a, b) => a - b);
  return { ...moment, cuts, committed, missing: partitions, earliestMs: earliestAfter(atMs, scans, missing) };
}

/** Of equal owners, the first one is taken, so that few logs are replayed. */
function furthestOwner(
  group: number,
  scans: readonly MomentScan[],
  lineage: Lineage,
): { readonly scan?: MomentScan; readonly position: Position } {
  let furthest: ReturnType<typeof furthestOwner> = { position: EMPTY };
  for (const scan of scans) {
    const logged = scan.positionOf(group);
    const position = logged && lineage.lastUpTo(logged);
    if (position === undefined || position.sequence < (scan.floors.get(group) ?? 0)) continue;
    if (comparePositions(position, furthest.position) > 0) furthest = { scan, position };
  }
  return furthest;
}

function knownUntilMs(scan: MomentScan, scans: readonly MomentScan[], group: number): number {
  const isBehind = scans.some((other) => comparePositions(other.endOf(group), scan.endOf(group)) > 0);
  if (scan.interrupted.has(partitionOf(group))) return 0;
  return isBehind ? (scan.lastTimes.get(group) ?? 0) - 1 : scan.lastMs;
}

/** Whether the logs prove that no record between this position and the moment is absent, as on a node that was down. */
function isLastBefore({ table, atMs }: Moment, scans: readonly MomentScan[], group: number, last: Position): boolean {
  if (scans.some(({ nextSequences }) => (nextSequences.get(group) ?? Infinity) <= last.sequence + 1)) return true;
  const ends = scans.map((scan) => scan.endOf(group));
  if (ends.some((end) => comparePositions(end, last) > 0)) return false;
  // The group has not changed since. A node that outlived the moment would know otherwise, and so would a majority.
  const holders = scans.filter((scan, i) => !scan.isDamaged && ends[i].sequence > 0);
  const owners = Math.min(factorOf(group), Math.max(1, table.partitions[partitionOf(group)].owners.length));
  if (holders.some(({ lastMs }) => lastMs > atMs) || holders.length > owners / 2) return true;
  // A group that no store has used for a while is in no checkpoint.
  const nodes = table.nodes.filter(({ role }) => role === 'storage-node');
  return last.sequence === 0 && scans.filter(({ isDamaged }) => !isDamaged).length >= Math.max(1, nodes.length);
}

/**
 * Returns the transactions that count. If clocks differ, a decision can be dated before a prepare, or a participant's changes before
 * the decision. The group with the later step then ends before that step, until every transaction is whole or absent.
 */
function settleTransactions(steps: readonly TransactionStep[], cuts: ReadonlyMap<number, GroupCut>): Set<string> {
  const isIn = ({ group, sequence }: TransactionStep): boolean => sequence <= (cuts.get(group)?.sequence ?? -1);
  const transactions = [...groupedBy(steps, ({ id }) => id).values()];
  for (let isSettled = false; !isSettled;) {
    isSettled = true;
    for (const all of transactions) {
      const decision = all.find(({ stage }) => stage === 'decided');
      const isPrepared = all.every((step) => step.stage !== 'prepared' || isIn(step));
      if (decision === undefined || (isPrepared && isIn(decision))) continue;
      for (const step of all) {
        if (step.stage === 'prepared' || !isIn(step)) continue;
        cuts.get(step.group)!.sequence = step.before;
        isSettled = false;
      }
    }
  }
  return new Set(steps.filter((step) => step.stage === 'decided' && isIn(step)).map(({ id }) => id));
}

/** Returns the time from which each of the missing groups is in some log, if that is after the moment. */
function earliestAfter(atMs: number, scans: readonly MomentScan[], missing: readonly number[]): number | undefined {
  const beginMs = Math.min(...scans.map(({ reachMs, firstMs }) => reachMs || firstMs));
  const earliestMs = missing.reduce((latestMs, group) => {
    const times = scans
      .filter((scan) => scan.endOf(group).sequence > 0 && scan.reachMs > atMs)
      .map((scan) => scan.reachMs);
    return times.length === 0 ? latestMs : Math.max(latestMs, Math.min(...times));
  }, beginMs);
  return earliestMs > atMs && earliestMs < Infinity ? earliestMs : undefined;
}

function groupedBy<Item, Key>(items: readonly Item[], keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) if (groups.get(keyOf(item))?.push(item) === undefined) groups.set(keyOf(item), [item]);
  return groups;
}
