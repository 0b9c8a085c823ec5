/** Describes what a store's history has lost, and what threatens it. The thresholds are those of `hypercache doctor`. */
import type { StoreStatistics } from '../api/replies.js';
import { counted, formatBytes, formatTime } from './format.js';

const LARGE_LAG_BYTES = 64 * 1024 * 1024;
const NEAR_LIMIT_RATIO = 0.5;

const CAUSES: Readonly<Record<string, string>> = {
  'not-supplied': 'a new owner did not receive them',
  'log-gap': 'the event log lacks some changes',
  lag: 'a disk did not keep up with the event log',
  'too-large': 'the current values alone exceeded the history limit',
  missing: 'files were missing or incomplete',
  damaged: 'files were damaged',
};

/** Returns what keeps the history from being recorded or read now. */
export function historyOutages(statistics: StoreStatistics): string[] {
  const { history_suspended_nodes: suspended, history_failing_nodes: failing } = statistics;
  const { history_damaged_shards: damaged, history_awaited_shards: awaited, history_lag_bytes: lagBytes } = statistics;
  return [
    suspended > 0 &&
      `The history is suspended on ${counted(suspended, 'node')}, because the current values alone exceeded its limit. ` +
        'Its versions there are lost. Raise the history limit to begin a new one.',
    failing > 0 && `The history’s disk is full or fails on ${counted(failing, 'node')}.`,
    damaged > 0 && `The history is damaged in ${counted(damaged, 'partition replica')}, and awaits repair.`,
    lagBytes > LARGE_LAG_BYTES && awaited === 0 && `The history is ${formatBytes(lagBytes)} behind the event log.`,
  ].filter((text) => text !== false);
}

/** Returns the outages, then the losses and the risks. */
export function historyProblems(statistics: StoreStatistics, maxHistoryBytes: number): string[] {
  const limitBytes = statistics.history_limit_bytes || maxHistoryBytes;
  const { history_lost_shards: lost, history_lost_ms: lostMs, history_loss_cause: cause } = statistics;
  const { history_cut_ms: cutMs, history_needed_bytes: neededBytes, history_repairs: repairs } = statistics;
  const isNearLimit = neededBytes > NEAR_LIMIT_RATIO * limitBytes && statistics.history_suspended_nodes === 0;
  return [
    ...historyOutages(statistics),
    lost > 0 &&
      `The versions before ${formatTime(lostMs)} are lost in ${counted(lost, 'partition')}: ${CAUSES[cause] ?? cause}.`,
    cutMs > 0 && `The versions before ${formatTime(cutMs)} are lost: the history has reached its limit.`,
    isNearLimit &&
      `The current values take about ${formatBytes(neededBytes)} of the history limit of ${formatBytes(limitBytes)}. ` +
        'Raise it, because the whole history is discarded if they outgrow it.',
    repairs > 0 && `Damage was repaired in ${counted(repairs, 'partition replica')}. Check the disks.`,
  ].filter((text) => typeof text === 'string');
}
