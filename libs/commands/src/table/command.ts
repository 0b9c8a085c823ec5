import type { Request } from '../arguments/request.js';
import type { BlockingForm } from '../blocking/blocking-form.js';
import type { ServiceName } from '../context/gateway-services.js';
import type { CommandRoute, CommandRow } from './command-row.js';
import type { GatewayContext } from '../context/gateway-context.js';
import type { StorageContext } from '../context/storage-context.js';
import type { CrossPartitionForm } from '../cross-partition/cross-partition-form.js';

/**
 * The result of running a storage command: `done`, or what the operation must wait for before it runs again or replies.
 * With `needs-transaction`, the command has neither replied nor changed anything, and needs keys that it does not name. It then runs
 * again in a transaction, or as its `crossPartition` form if it is in one.
 */
export type Outcome =
  | 'done'
  | 'needs-transaction'
  | 'wait-commit'
  | 'wait-copy'
  | 'wait-disk'
  | 'wait-key'
  | 'wait-memory'
  | 'wait-parts';

/** A command that runs on the gateway. */
export interface GatewayCommand<Needs extends ServiceName = ServiceName> extends CommandRow {
  readonly route: 'gateway';
  readonly run: (context: GatewayContext<Needs>) => void;
}

/** A command that the gateway routes to storage nodes. */
export interface StorageCommand extends CommandRow {
  readonly route: Exclude<CommandRoute, 'gateway'>;
  readonly execute: (context: StorageContext) => Outcome;
  /** Lets the gateway block the client while `execute` would reply nil. */
  readonly blocking?: BlockingForm;
  /**
   * How the command runs if its keys are in several partitions. A write with the route `key` and several keys needs one. By
   * default, a read runs on the partition of its first key, with copies of the others.
   */
  readonly crossPartition?: CrossPartitionForm;
  /**
   * Returns the gateway command that serves this request instead, if any. It has the same id and name. The request's
   * arity has not been checked yet.
   */
  readonly gatewayVariant?: (request: Request) => GatewayCommand | undefined;
}

/** A command that only has subcommands, such as CLIENT. */
export interface ContainerCommand extends CommandRow {
  readonly route: 'gateway';
  readonly container: true;
}

export type Command = GatewayCommand | StorageCommand | ContainerCommand;
