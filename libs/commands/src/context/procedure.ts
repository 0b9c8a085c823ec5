import type { ChangeOutcome, IndexEdit, TableStore } from '#libs/control/cluster';
import type { ReplyWriter, RespValue, RespVersion } from '#libs/protocol/resp';
import type { Cursors } from '../search/cursor-table.js';
import type { Use } from '../table/request-uses.js';

/** The services of a gateway command that takes several steps in the selected store. It may retain this object. */
export interface Procedure {
  readonly user: string;
  readonly protocol: RespVersion;
  readonly cursors: Cursors;
  /** The store in the latest cluster table, or undefined if it has been dropped. */
  store(): TableStore | undefined;
  /** Returns the error if the user may not run the command with these further uses. `isQuiet` keeps it out of ACL LOG. */
  refusal(uses: readonly Use[], isQuiet?: boolean): string | undefined;
  /** Runs a command in the request's database, at its consistency level and without ACL rules. The value is RESP3. */
  run(words: readonly Uint8Array[], onValue: (value: RespValue) => void): void;
  /** Returns those of the keys that the user may now write with this command. */
  writableKeys(keys: readonly Uint8Array[]): readonly Uint8Array[];
  /** Makes WAIT and the connection's reads from replicas allow for writes of the steps so far, in any partition. */
  noteWrites(): void;
  isClientGone(): boolean;
  /** True once the client has closed its side of the connection. It may still be waiting for the reply. */
  hasClientEnded(): boolean;
  changeIndex(edit: IndexEdit, onOutcome: (outcome: ChangeOutcome) => void): void;
  /** Adds a marker for the request's database to the store, and logs who asked for it. */
  forgetHistory(pattern: string, atMs: number, onOutcome: (outcome: ChangeOutcome) => void): void;
  monotonicMs(): number;
  after(delayMs: number, resume: () => void): void;
  /** Ends the command. Call it exactly once. */
  finish(write: (reply: ReplyWriter) => void): void;
}
