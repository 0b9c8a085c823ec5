/** The refused requests and failed logins that ACL LOG lists. Each gateway keeps its own, in memory. */
import type { Denial } from './denial.js';

/** The same as Redis's default `acllog-max-len`. */
const MAX_ENTRIES = 128;
/** Clients choose the user name and the object, so both are truncated. */
const MAX_TEXT_CHARS = 256;
/** A repeated event is counted in one of the latest entries if that entry was updated recently. */
const GROUPING_ENTRIES = 10;
const GROUPING_MS = 60_000;

export interface AclEvent {
  readonly reason: Denial['reason'] | 'auth';
  readonly object: string;
  /** Where the command was refused. Defaults to `toplevel`. */
  readonly context?: 'toplevel' | 'multi' | 'lua';
  readonly username: string;
  /** The client, as a line of CLIENT LIST. */
  readonly clientInfo: string;
}

export interface AclLogEntry extends AclEvent {
  readonly id: number;
  readonly count: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

export class AclLog {
  private list: AclLogEntry[] = [];
  private nextId = 0;
  /** All events by reason, for INFO. ACL LOG RESET keeps them. */
  private readonly counts = new Map<AclEvent['reason'], number>();

  /** The latest entry comes first. */
  get entries(): readonly AclLogEntry[] {
    return this.list;
  }

  add(event: AclEvent, nowMs: number): void {
    const { reason, clientInfo, context = 'toplevel' } = event;
    this.counts.set(reason, this.countOf(reason) + 1);
    const object = event.object.slice(0, MAX_TEXT_CHARS);
    const username = event.username.slice(0, MAX_TEXT_CHARS);
    const isSame = (entry: AclLogEntry): boolean =>
      entry.reason === reason && entry.context === context && entry.object === object && entry.username === username;
    const at = this.list
      .slice(0, GROUPING_ENTRIES)
      .findIndex((entry) => isSame(entry) && nowMs - entry.updatedAtMs <= GROUPING_MS);
    const { id, count, createdAtMs } =
      at < 0 ? { id: this.nextId++, count: 0, createdAtMs: nowMs } : this.list.splice(at, 1)[0];
    this.list.unshift({
      reason,
      context,
      object,
      username,
      clientInfo,
      id,
      count: count + 1,
      createdAtMs,
      updatedAtMs: nowMs,
    });
    if (this.list.length > MAX_ENTRIES) this.list.pop();
  }

  countOf(reason: AclEvent['reason']): number {
    return this.counts.get(reason) ?? 0;
  }

  resetCounts(): void {
    this.counts.clear();
  }

  clear(): void {
    this.list = [];
  }
}
