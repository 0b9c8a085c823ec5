import { assert, BOUNDS } from '#libs/foundation/kernel';

/** The limits on the memory, work and output of the checkers. */
export const LINEARIZABILITY_BOUNDS = {
  /** Operations in one history, across all keys. */
  maxOperations: 8_000_000,
  /** Length of one line (one operation) of a history file. */
  maxLineChars: 1024 * 1024,
  /** Operations that the search may place for one key before the verdict is `undecided`: a few seconds of work. */
  maxSteps: 10_000_000,
  /**
   * Size of the memo table for one key, in 4-byte words. When it is full, the search continues without adding to it.
   */
  maxMemoWords: 16 * 1024 * 1024,
  /** Violations that a report explains in detail. For the rest, it lists only the keys. */
  maxExplained: 10,
  /**
   * Work budget for each of the three parts of an explanation, in operations examined and placed. When the budget runs
   * out, the explanation is longer than necessary.
   */
  maxExplainSteps: 4_000_000,
  /** Candidate values of the key to try, and to print, for an operation that cannot be linearized. */
  maxTriedStates: 32,
  maxPrintedStates: 8,
  /** Operations in one printed timeline. */
  maxTimelineRows: 24,
} as const;

const { maxTriedStates, maxPrintedStates, maxLineChars } = LINEARIZABILITY_BOUNDS;
assert(maxPrintedStates < maxTriedStates, 'what is printed was tried');
assert(maxLineChars > 2 * BOUNDS.maxKeyBytes, 'any key fits a line');
