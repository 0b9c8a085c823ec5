/** Runs a storage command in each of some partitions. A partition that fails does not keep the others from their turn. */
import { CURSOR_PREFIX_SPAN, latin1Bytes } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { Procedure } from '../context/procedure.js';
import { isRepeatable, STEP_RETRIES } from './restore-request.js';

const MAX_PARALLEL = 16;
const CLOSED = 'ERR the connection was closed';

export interface PartitionSweep {
  readonly partitions: readonly number[];
  readonly command: string;
  /** The first step's arguments after the cursor, with one character per byte. */
  readonly words: readonly string[];
  /** Retries end for good once no partition has made progress for this long. */
  readonly maxStallMs: number;
  /** Returns the arguments of the partition's next step, an error text, or undefined if the partition is done. */
  onValue(value: RespValue): readonly string[] | string | undefined;
}

/** Calls back with the errors by partition. */
export function sweepPartitions(
  procedure: Procedure,
  sweep: PartitionSweep,
  done: (errors: ReadonlyMap<number, string>) => void,
): void {
  const waiting = sweep.partitions.toReversed();
  const errors = new Map<number, string>();
  let progressAtMs = procedure.monotonicMs();
  let hasStalled = false;
  let lanes = MAX_PARALLEL;

  function takeNext(): void {
    if (procedure.isClientGone()) for (const partition of waiting.splice(0)) errors.set(partition, CLOSED);
    const partition = waiting.pop();
    if (partition !== undefined) step(partition, sweep.words);
    else if (--lanes === 0) done(errors);
  }

  function giveUp(partition: number, error: string): void {
    errors.set(partition, error);
    takeNext();
  }

  function step(partition: number, words: readonly string[]): void {
    if (procedure.isClientGone()) return giveUp(partition, CLOSED);
    procedure.run([sweep.command, String(partition * CURSOR_PREFIX_SPAN), ...words].map(latin1Bytes), (value) => {
      const next = value instanceof RespError ? value.message : sweep.onValue(value);
      if (typeof next !== 'string') {
        progressAtMs = procedure.monotonicMs();
        return next === undefined ? takeNext() : step(partition, next);
      }
      hasStalled ||= procedure.monotonicMs() - progressAtMs > sweep.maxStallMs;
      if (hasStalled || !isRepeatable(next)) giveUp(partition, next);
      else procedure.after(STEP_RETRIES.delayMs, () => step(partition, words));
    });
  }

  for (let lane = 0; lane < MAX_PARALLEL; lane++) takeNext();
}
