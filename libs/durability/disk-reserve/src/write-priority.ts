/**
 * How much of the reserved space a file may use.
 *
 * - `bulk`: checkpoints and copies of segments. They never make the disk full, and use half of the reserve once it is.
 * - `periodic`: small files that may be stale. They get no ballast, because each rewrite would lose some to other programs.
 * - `log`: the event log. It may use the reserve and half of the ballast.
 * - `vital`: everything else, such as seals, the saved table and the Raft log. It may use all of the ballast.
 */
export type WritePriority = 'bulk' | 'periodic' | 'log' | 'vital';

export function priorityOf(path: string): WritePriority {
  if (/\.(?:ckp|settling)$/.test(path)) return 'bulk';
  if (/\.(?:log|damaged)$/.test(path)) return 'log';
  return /(?:^|\/)(?:time\.txt|log-reports\.bin)$/.test(path) ? 'periodic' : 'vital';
}
