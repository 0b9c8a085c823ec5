/** The flags of `npm run bench -- join`. */
import { parseArgs } from 'node:util';
import { integerFlag } from '../lib/flags.js';

export interface JoinOptions {
  readonly keys: number;
  readonly valueBytes: number;
  /** The duration of the quiet period that the others are compared with. */
  readonly seconds: number;
  readonly coordinators: number;
  /** The load, as a percentage of the peak throughput. */
  readonly loadPercent: number;
  /** The connections of the load generator. */
  readonly connections: number;
  /** The number of concurrent moves. If undefined, the services' own setting applies. */
  readonly moves: number | undefined;
  /** The number of replicas of each entry. */
  readonly copies: number;
  /** The number of further rounds, after each of which the resident memory is read. */
  readonly rounds: number;
  /** Whether the store keeps a history. */
  readonly history: boolean;
  readonly check: boolean;
  readonly save: boolean;
}

const PRESET = { keys: 1_000_000, valueBytes: 100, seconds: 10, coordinators: 1, load: 30, connections: 50, copies: 1 };

export const USAGE = `usage: npm run bench -- join [flags]

Three storage nodes and a gateway under reads and writes (80/20) on a fixed schedule; a fourth node joins, and is drained
again. With replicas, a rolling restart follows. Every value that is read is checked against the last acknowledged write.

  --keys <n>           the number of keys (${PRESET.keys})
  --value-bytes <n>    the size of each value (${PRESET.valueBytes})
  --seconds <n>        of steady load before the node joins (${PRESET.seconds})
  --load <percent>     of the highest throughput (${PRESET.load})
  --connections <n>    pipelined connections that share the load (${PRESET.connections})
  --moves <n>          rebalance.max_concurrent_moves (the services' default)
  --copies <n>         replication factor, 1 to 3 (${PRESET.copies})
  --coordinators <n>   1, 3 or 5 (${PRESET.coordinators})
  --rounds <n>         further joins and drains, each with a restart of storage-3 if there are replicas; prints the
                       resident memory after each, with that of child processes (0)
  --history            keep a history of 24 hours
  --check              exit code 1 if a target is missed
  --save               write bench/results/join-<day>-<commit>.json`;

/** Throws a UsageError, or an error of parseArgs. */
export function parseJoinOptions(args: string[]): JoinOptions {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const counts = {
    keys: text,
    'value-bytes': text,
    rounds: text,
    seconds: text,
    load: text,
    connections: text,
    moves: text,
    copies: text,
    coordinators: text,
  };
  const options = { ...counts, history: flag, check: flag, save: flag };
  const { values } = parseArgs({ args, options });
  return {
    keys: integerFlag('keys', values.keys, PRESET.keys, { min: 10_000, max: 20_000_000 }),
    valueBytes: integerFlag('value-bytes', values['value-bytes'], PRESET.valueBytes, { min: 100, max: 100_000 }),
    rounds: integerFlag('rounds', values.rounds, 0, { min: 0, max: 100 }),
    seconds: integerFlag('seconds', values.seconds, PRESET.seconds, { min: 1, max: 600 }),
    loadPercent: integerFlag('load', values.load, PRESET.load, { min: 1, max: 90 }),
    coordinators: integerFlag('coordinators', values.coordinators, PRESET.coordinators, { min: 1, max: 5 }),
    connections: integerFlag('connections', values.connections, PRESET.connections, { min: 1, max: 1_000 }),
    moves: values.moves === undefined ? undefined : integerFlag('moves', values.moves, 0, { min: 1, max: 64 }),
    copies: integerFlag('copies', values.copies, PRESET.copies, { min: 1, max: 3 }),
    history: values.history ?? false,
    check: values.check ?? false,
    save: values.save ?? false,
  };
}
