import type { ConnectionOptions, Server } from '#libs/tools/client';
import type { Reporter } from './reporter.js';

/** The context that import, export, backup and restore share. */
export interface Job extends ConnectionOptions {
  /** The HyperCache gateway. */
  readonly server: Server;
  readonly reporter: Reporter;
  /** Aborted with a `ToolError` when the user interrupts the command. */
  readonly signal: AbortSignal;
  /** The same signal at first. A step that replaces `signal` with its own keeps this one. */
  readonly interruption: AbortSignal;
}
