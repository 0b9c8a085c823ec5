/** A storage node's checkpoints, as commands see them. */

/**
 * `under way`: one is being written. `off`: the node keeps nothing. `refused`: its disk fails at the moment. `lacks entries`: it would take the place
 * of a log that has more than memory had room for.
 */
export type CheckpointAnswer = 'begun' | 'under way' | 'off' | 'refused' | 'lacks entries';

export interface Checkpoints {
  /** Wall-clock milliseconds: when the last one was complete, or the node had read what it kept; 0 where it keeps nothing. */
  readonly savedAtMs: number;
  /** Asks for one before the log makes it due. */
  request(): CheckpointAnswer;
}
