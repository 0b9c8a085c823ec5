import type { ConnectionOptions, Server } from './connection.js';
import type { Reporter } from './reporter.js';

/** What import, export, backup and restore have in common. */
export interface Job extends ConnectionOptions {
  /** The HyperCache gateway. */
  readonly server: Server;
  readonly reporter: Reporter;
  /** Aborted with a `ToolError` when the user interrupts the command. */
  readonly signal: AbortSignal;
}
