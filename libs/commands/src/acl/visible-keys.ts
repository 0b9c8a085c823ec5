import type { Request } from '../arguments/request.js';
import type { CommandRow } from '../table/command-row.js';

/** Which keys a user may learn of. Without a `database`, the rules must allow all. `Permissions` implements it. */
export interface VisibleKeys {
  /** The store to which the user is confined, if any. */
  readonly ownStore?: string | undefined;
  showsKey(store: string, buffer: Uint8Array, offset: number, length: number, database?: number): boolean;
  /** Returns a test for the keys whose values the request may show, although it does not name them. */
  readableBy(command: CommandRow, request: Request, store: string, database: number): (key: Uint8Array) => boolean;
  showsAllKeys(store: string, database?: number): boolean;
  /** The glob patterns of the keys that are shown, or undefined if all are. */
  shownPatterns(store: string, database?: number): readonly Uint8Array[] | undefined;
}
