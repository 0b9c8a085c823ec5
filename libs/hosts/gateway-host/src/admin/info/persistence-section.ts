import type { MemberStats } from '#libs/control/cluster';
import { figureOf, type Rows, sumOf } from './rows.js';

/**
 * INFO persistence, over all storage nodes. The `aof_*` fields describe the log. A checkpoint is both Redis's snapshot
 * and its log rewrite, so it appears under both names.
 */
export function persistenceSection(nodes: readonly MemberStats[], isLogging: boolean, isLoading: boolean): Rows {
  const all = nodes.flatMap(({ details }) => details ?? []);
  const isSaving = Number(all.some((node) => node.isSaving));
  const status = all.some((node) => node.lastSaveFailed) ? 'err' : 'ok';
  const saves = sumOf(all, (node) => node.saves);
  const seconds = saves === 0 ? -1 : Math.round(Math.max(...all.map((node) => node.lastSaveMs)) / 1000);
  const savedAtMs = all.length === 0 ? 0 : Math.min(...all.map((node) => node.savedAtMs));
  const checkpointBytes = sumOf(all, (node) => node.checkpointBytes);
  const savingMs = Math.max(0, ...all.map(({ figures }) => figures?.savingMs ?? 0));
  const savingSeconds = isSaving === 0 ? -1 : Math.floor(savingMs / 1000);
  const isScheduled = Number(figureOf(nodes, 'scheduledSaves') > 0);
  return [
    ['loading', Number(isLoading)],
    ['async_loading', 0],
    ['rdb_changes_since_last_save', sumOf(all, (node) => node.unsavedChanges)],
    ['rdb_bgsave_in_progress', isSaving],
    ['rdb_last_save_time', Math.floor(savedAtMs / 1000)],
    ['rdb_last_bgsave_status', status],
    ['rdb_last_bgsave_time_sec', seconds],
    ['rdb_current_bgsave_time_sec', savingSeconds],
    ['rdb_saves', saves],
    ['aof_enabled', Number(isLogging)],
    ['aof_last_write_status', nodes.some(({ logRefuses }) => logRefuses) ? 'err' : 'ok'],
    ['aof_rewrite_in_progress', isSaving],
    ['aof_rewrite_scheduled', isScheduled],
    ['aof_last_rewrite_time_sec', seconds],
    ['aof_current_rewrite_time_sec', savingSeconds],
    ['aof_last_bgrewrite_status', status],
    ['aof_rewrites', saves],
    // A checkpoint needs no fork, so no page is copied on write.
    ['rdb_last_cow_size', 0],
    ['aof_last_cow_size', 0],
    ['aof_current_size', checkpointBytes + sumOf(all, (node) => node.logBytes)],
    ['aof_base_size', checkpointBytes],
    ['aof_pending_rewrite', isScheduled],
    ['aof_buffer_length', figureOf(nodes, 'pendingLogBytes')],
    ['aof_pending_bio_fsync', figureOf(nodes, 'pendingSyncs')],
    ['aof_delayed_fsync', figureOf(nodes, 'delayedSyncs')],
  ];
}
