/** A storage node's checkpoints, as commands see them. */

/**
 * The result of requesting a checkpoint.
 * - `begun`: a checkpoint has started.
 * - `in progress`: one is already being written.
 * - `off`: the node has no persistence.
 * - `refused`: the disk is failing.
 */
export type CheckpointAnswer = 'begun' | 'in progress' | 'off' | 'refused';

/** The progress of a SAVE on one node. The refusals are those of {@link CheckpointAnswer}. */
export type SaveProgress = 'pending' | 'saved' | 'failed' | Exclude<CheckpointAnswer, 'begun' | 'in progress'>;

export interface Checkpoints {
  /** Wall-clock time at which the last checkpoint, or recovery, completed. 0 if the node has no persistence. */
  readonly savedAtMs: number;
  /** Requests a checkpoint before the size of the log triggers one. */
  request(): CheckpointAnswer;
  /**
   * The first call with a token requests a checkpoint that starts after the call. Every call returns the progress of
   * that checkpoint. `saved` means that it is durable.
   */
  save(token: string): SaveProgress;
}
