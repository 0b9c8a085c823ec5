// One client of the load that runs during an upgrade.
import type { Printable } from '../support/raw-connection.js';

/** Sends the commands on one connection, and returns the last reply. From the first MULTI on, they are pipelined. */
export type Send = (...commands: string[][]) => Promise<Printable>;

export interface Writer {
  /** Only for a feature that the newest release lacks. The writer starts once the cluster has this level. */
  readonly level?: number;
  /** Runs before the first write. `probe` fails at a gateway that does not know the result of `create` yet. */
  readonly setup?: { readonly create: string[]; readonly probe: string[][] };
  /** @param attempts returns how often the load has tried to send commands so far */
  write(send: Send, attempts: () => number): Promise<void>;
  verify(send: Send): Promise<void>;
}
