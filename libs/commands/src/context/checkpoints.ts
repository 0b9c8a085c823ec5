/** A storage node's checkpoints, as commands see them. */

/**
 * The result of requesting a checkpoint.
 * - `begun`: a checkpoint has started.
 * - `under way`: one is already being written.
 * - `off`: the node has no persistence.
 * - `refused`: the disk is failing.
 * - `lacks entries`: the log holds entries that did not fit in memory, and a checkpoint would lose them.
 */
export type CheckpointAnswer = 'begun' | 'under way' | 'off' | 'refused' | 'lacks entries';

export interface Checkpoints {
  /** Wall-clock time at which the last checkpoint, or recovery, completed. 0 if the node has no persistence. */
  readonly savedAtMs: number;
  /** Requests a checkpoint before the size of the log triggers one. */
  request(): CheckpointAnswer;
}
