/** Gives the clients that write to stores with a history their author ids, and remembers who is behind each id. */
import type { RoutingTable } from '#libs/control/cluster';
import { encodeAuthorDetails, FIRST_CLIENT_AUTHOR } from '#libs/data/events';
import { RecentMap } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import type { Introduction } from '#libs/protocol/wire';
import { type ClientIdentity, identityOf } from './client-identity.js';
import type { GatewaySession } from './gateway-session.js';

/** An operation that is sent again needs its author's details, unless this many other authors have written meanwhile. */
const KEPT_AUTHORS = 32_768;
/** A client has an author for each store, and for each command that the gateway turns into others. */
const MAX_AUTHORS_PER_CLIENT = 64;

interface CommandName {
  readonly id: number;
  readonly name: string;
}

export class ClientAuthors {
  /** Whether any store keeps a history. */
  isActive = false;
  private storeIds: ReadonlySet<number> = new Set();
  private readonly byId = new RecentMap<number, Introduction>(KEPT_AUTHORS);
  private readonly byIdentity = new WeakMap<ClientIdentity, Map<number, Introduction>>();
  private last: { identity?: ClientIdentity; key: number; author?: Introduction } = { key: 0 };
  private nextId = 0;

  constructor(private readonly rng: Rng) {}

  onTable({ table }: RoutingTable): void {
    const stores = table.stores.filter(({ historyMs }) => historyMs > 0);
    this.storeIds = new Set(stores.map(({ id }) => id));
    this.isActive = stores.length > 0;
  }

  covers(storeId: number): boolean {
    return this.isActive && this.storeIds.has(storeId);
  }

  /** Returns undefined for a store without history. `via` is the client's command, if the storage nodes run other ones. */
  of(session: GatewaySession, storeId: number, via?: CommandName): Introduction | undefined {
    if (!this.covers(storeId)) return undefined;
    const { last } = this;
    const identity = identityOf(session);
    const key = (storeId << 16) | (via?.id ?? 0);
    if (last.identity === identity && last.key === key) return last.author;
    last.identity = identity;
    last.key = key;
    return (last.author = this.keep(this.find(identity, key, via?.name)));
  }

  /** Call this before an author is used again after a long time. */
  keep(author: Introduction): Introduction {
    if (this.byId.get(author.id) === undefined) this.byId.set(author.id, author);
    return author;
  }

  withId(id: number): Introduction | undefined {
    return this.byId.get(id);
  }

  private find(identity: ClientIdentity, key: number, via = ''): Introduction {
    let authors = this.byIdentity.get(identity);
    const known = authors?.get(key);
    if (known !== undefined) return known;
    if (authors === undefined || authors.size >= MAX_AUTHORS_PER_CLIENT)
      this.byIdentity.set(identity, (authors = new Map()));
    // Each process counts from a random number of 47 bits, so the ids of two processes practically never meet.
    this.nextId ||= FIRST_CLIENT_AUTHOR + this.rng.nextU32() * 2 ** 15;
    const details = encodeAuthorDetails({ ...identity, via: identity.via ?? via });
    const author = { id: this.nextId++, seesAuthors: identity.seesAuthors, details };
    authors.set(key, author);
    return author;
  }
}
