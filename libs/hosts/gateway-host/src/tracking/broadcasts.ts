/** The prefixes of a gateway's BCAST clients, and the distribution of changed keys to those clients. */
import { latin1Bytes, PrefixSet } from '#libs/foundation/kernel';
import type { Invalidation } from '#libs/protocol/wire';
import type { TrackingClient } from './tracking-client.js';

export class Broadcasts {
  private readonly clients = new Map<string, Set<TrackingClient>>();
  private index = new PrefixSet();

  constructor(private readonly storeNameOf: (storeId: number) => string | undefined) {}

  get prefixes(): string[] {
    return [...this.clients.keys()];
  }

  /** Returns how many prefixes there would be after adding these. */
  countWith(prefixes: readonly string[]): number {
    return this.clients.size + prefixes.filter((prefix) => !this.clients.has(prefix)).length;
  }

  /** Adds the client's prefixes. Returns whether any is new to this gateway. */
  add(client: TrackingClient): boolean {
    for (const prefix of client.state.options.prefixes) {
      this.clients.set(prefix, (this.clients.get(prefix) ?? new Set()).add(client));
    }
    return this.updateIndex();
  }

  /** Removes the client's prefixes. Returns whether any has no client left. */
  remove(client: TrackingClient): boolean {
    for (const prefix of client.state.options.prefixes) {
      const clients = this.clients.get(prefix);
      if (clients?.delete(client) === true && clients.size === 0) this.clients.delete(prefix);
    }
    return this.updateIndex();
  }

  /** As in Redis, a client gets one message per prefix, with the keys in sorted order. */
  deliver(changes: readonly Invalidation[]): void {
    const byPrefix = new Map<string, Invalidation[]>();
    for (const change of changes) {
      for (const prefix of this.index.matching(change.key)) {
        if (byPrefix.get(prefix)?.push(change) === undefined) byPrefix.set(prefix, [change]);
      }
    }
    for (const [prefix, matches] of byPrefix) {
      for (const client of this.clients.get(prefix) ?? []) {
        const own = matches.filter((change) => this.concerns(client, change));
        if (own.some((change) => this.hidesName(client, change))) client.invalidateAll();
        else if (own.length > 0) client.invalidate([...new Set(own.map(({ key }) => key))].toSorted());
      }
    }
  }

  private concerns(client: TrackingClient, { storeId, client: writer, key }: Invalidation): boolean {
    if (!client.isEstablished || !client.uses(storeId) || writer === client.state.client) return false;
    const { permissions } = client.session;
    if (permissions === undefined) return true;
    const store = this.storeNameOf(storeId);
    return store !== undefined && permissions.showsKeyAnywhere(store, latin1Bytes(key));
  }

  /** An invalidation has no database, so the key may belong to one that the user may not read. */
  private hidesName({ session: { permissions } }: TrackingClient, { storeId, key }: Invalidation): boolean {
    if (permissions?.limitsDatabases !== true) return false;
    return !permissions.showsKey(this.storeNameOf(storeId) ?? '', latin1Bytes(key), 0, key.length);
  }

  private updateIndex(): boolean {
    if (this.index.size === this.clients.size) return false;
    this.index = new PrefixSet(this.clients.keys());
    return true;
  }
}
