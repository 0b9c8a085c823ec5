/** Sends one connection's invalidation messages, each after the replies that it concerns. */
import type { Permissions } from '#libs/commands';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { SessionTracking } from '../sessions/session-tracking.js';
import { type Keys, pushBrokenRedirect, pushInvalidation } from './invalidation-message.js';

/** Beyond this, one message for all keys replaces the messages that wait for a reply. */
const MAX_HELD_BYTES = 1024 * 1024;
/** An estimate of the memory of a held key, apart from its text. */
const HELD_KEY_BYTES = 64;

/** The client that REDIRECT names, at any gateway. */
export interface RedirectTarget {
  /** Returns false if the client is known to be gone. */
  send(keys: Keys): boolean;
  close(): void;
}

interface HeldMessage {
  /** The position of the reply that the message must follow. */
  readonly after: number;
  readonly keys: Keys;
}

export class TrackingClient {
  redirect: RedirectTarget | undefined;
  /** False until the client has received the reply that tracking is on. */
  isEstablished = false;
  /** The rules by which the client's broadcasts have been filtered so far. */
  permissions: Permissions | undefined;
  private held: HeldMessage[] = [];
  private heldBytes = 0;
  private releasedAtHead = 0;

  constructor(
    readonly session: GatewaySession,
    readonly state: SessionTracking,
    private readonly onHeld: (client: TrackingClient) => void,
  ) {
    this.permissions = session.permissions;
  }

  /** Whether the client may have cached keys of this store. */
  uses(storeId: number): boolean {
    return this.session.storeId === storeId || this.state.storeIds.has(storeId);
  }

  /** Keys that must follow different replies go in separate messages, so that none waits longer than necessary. */
  invalidate(keys: readonly string[]): void {
    const groups = new Map<number | undefined, string[]>();
    for (const key of keys) {
      const after = this.state.unanswered.lastUsing(key);
      if (groups.get(after)?.push(key) === undefined) groups.set(after, [key]);
    }
    for (const [after, group] of groups) {
      if (after === undefined) this.send(group);
      else this.hold(after, group);
    }
    if (this.heldBytes > MAX_HELD_BYTES) this.invalidateAll();
  }

  invalidateAll(): void {
    const after = this.state.unanswered.lastUsing(undefined);
    this.state.mayHaveCached = false;
    this.release();
    if (after === undefined) return this.send(undefined);
    // An earlier message for all keys keeps its place, so that a busy connection cannot postpone it forever.
    this.held = this.held.filter(({ keys }) => keys === undefined).slice(0, 1);
    this.heldBytes = 0;
    if (this.held[0]?.after !== after) this.hold(after, undefined);
  }

  /** Invalidates all keys, unless the cache is known to be empty. A BCAST client may fill it through other connections. */
  onLoss(): void {
    const { state, isEstablished } = this;
    if (state.mayHaveCached || (isEstablished && state.options.mode === 'bcast')) this.invalidateAll();
  }

  /** Sends the held messages whose replies have been written. Returns whether any are still held. */
  release(): boolean {
    const { held, session, state } = this;
    if (session.head === this.releasedAtHead) return held.length > 0;
    this.releasedAtHead = session.head;
    this.held = held.filter(({ after }) => state.unanswered.isUnanswered(after));
    this.heldBytes = this.held.reduce((sum, { keys }) => sum + bytesOf(keys), 0);
    for (const { after, keys } of held) if (!state.unanswered.isUnanswered(after)) this.send(keys);
    return this.held.length > 0;
  }

  reportBrokenRedirect(): void {
    this.state.isRedirectBroken = true;
    pushBrokenRedirect(this.session, this.state.options.redirectId);
  }

  private hold(after: number, keys: Keys): void {
    this.held.push({ after, keys });
    this.heldBytes += bytesOf(keys);
    this.onHeld(this);
  }

  private send(keys: Keys): void {
    if (this.redirect === undefined) pushInvalidation(this.session, keys, false);
    else if (!this.redirect.send(keys)) this.reportBrokenRedirect();
  }
}

function bytesOf(keys: Keys): number {
  return keys?.reduce((sum, key) => sum + key.length + HELD_KEY_BYTES, 0) ?? 0;
}
