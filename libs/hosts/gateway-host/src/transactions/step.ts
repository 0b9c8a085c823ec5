import type { CommandItem, ExportItem } from '#libs/protocol/wire';

/** One item that a transaction runs on one partition. It has exactly one RESP reply. */
export interface Step {
  readonly partition: number;
  readonly item: CommandItem | ExportItem;
}

/**
 * Yields groups of steps and receives their RESP replies in the same order. The steps of a group run in parallel, except
 * that those of one partition run in order. The replies may be kept.
 */
export type Steps<Result> = Generator<readonly Step[], Result, readonly Uint8Array[]>;
