/** Reads and writes one side of a migration by key, whether it is Redis, a Redis Cluster or HyperCache. */
import { type FetchOptions, listOf, textOf, type Words } from '#libs/protocol/rdb';
import type { RespValue } from '#libs/protocol/resp';
import { Connection, type ConnectionOptions, type Place, type Server } from '#libs/tools/client';
import { hasKeyspace, HYPERCACHE_FETCH, sizesOf } from '#libs/tools/keys';
import { type Share, slotOf } from '../replay/share.js';
import { callEach, countKeys, pagesOf } from '../replay/target-keys.js';
import type { Page } from './key-set.js';

/** A `Topology`, or the result of `oneServer`. */
export interface Primaries {
  readonly shares: readonly Share[];
  primaryOf(share: Share): Server;
}

export interface Side {
  readonly primaries: Primaries;
  readonly options: ConnectionOptions;
  readonly isHyperCache: boolean;
  readonly ignoresIdleTimeout?: boolean;
  /** Returns this side's place for a place of the target, if they differ. */
  readonly placeOf?: (place: Place) => Place;
}

export function oneServer(server: Server): Primaries {
  return { shares: [{ index: 0 }], primaryOf: () => server };
}

/** Its methods take and return the places of the target. Only one of them may run at a time. */
export class KeySpace {
  private readonly connections = new Map<number, Connection>();
  private hasExpireTime: boolean | undefined;

  constructor(
    private readonly side: Side,
    private readonly places: readonly Place[],
    private readonly signal: AbortSignal,
  ) {}

  async count(): Promise<number> {
    let keys = 0;
    for (const share of this.side.primaries.shares) {
      const connection = await this.connectionOf(share);
      for (const place of await this.usedPlaces(connection)) keys += await countKeys(connection, [this.own(place)]);
    }
    return keys;
  }

  async *pages(): AsyncGenerator<Page> {
    for (const share of this.side.primaries.shares) {
      const connection = await this.connectionOf(share);
      for (const place of await this.usedPlaces(connection)) {
        for await (const { keys } of pagesOf(connection, [this.own(place)])) {
          yield { place, keys };
          if ((await this.connectionOf(share)) !== connection) throw connection.failure('failed over during a scan');
        }
      }
    }
  }

  /** Yields the keys of each primary, with the connection and the place to use for them. */
  async *split({ place, keys }: Page): AsyncGenerator<Page & { readonly connection: Connection }> {
    for (const share of this.side.primaries.shares) {
      const owned = keys.filter((key) => share.ownsSlot?.(slotOf(key)) ?? true);
      if (owned.length > 0) yield { connection: await this.connectionOf(share), place: this.own(place), keys: owned };
    }
  }

  /** Runs one repeatable command for each key, and returns the replies in the order of the keys. */
  async callEach(page: Page, commandOf: (key: Uint8Array) => Words): Promise<RespValue[]> {
    const replies = new Map<Uint8Array, RespValue>();
    for await (const { connection, place, keys } of this.split(page)) {
      (await callEach(connection, place, keys.map(commandOf))).forEach((reply, i) => replies.set(keys[i], reply));
    }
    return page.keys.map((key) => replies.get(key) ?? null);
  }

  async fetchOptions(): Promise<FetchOptions> {
    if (this.side.isHyperCache)
      return { ...HYPERCACHE_FETCH, ignoresIdleTimeout: this.side.ignoresIdleTimeout === true };
    const connection = await this.connectionOf(this.side.primaries.shares[0]);
    this.hasExpireTime ??= listOf(await connection.call(['COMMAND', 'INFO', 'PEXPIRETIME']))[0] !== null;
    return { ...HYPERCACHE_FETCH, readsPieces: false, hasExpireTime: this.hasExpireTime };
  }

  close(): void {
    for (const connection of this.connections.values()) connection.close();
  }

  private own(place: Place): Place {
    return this.side.placeOf?.(place) ?? place;
  }

  /** Redis refuses to select a database that it does not have. */
  private async usedPlaces(connection: Connection): Promise<readonly Place[]> {
    if (this.side.isHyperCache) {
      const own = this.places.map((place) => this.own(place));
      return (await sizesOf(connection, own)).map(({ place }) => this.places[own.indexOf(place)]);
    }
    const keyspace = textOf(await connection.call(['INFO', 'keyspace']));
    if (!hasKeyspace(keyspace)) return this.places.slice(0, 1);
    return this.places.filter((place) => keyspace.includes(`\ndb${this.own(place).database}:`));
  }

  private async connectionOf(share: Share): Promise<Connection> {
    const { side, signal, connections } = this;
    signal.throwIfAborted();
    const server = side.primaries.primaryOf(share);
    if (connections.get(share.index)?.server.name !== server.name) {
      connections.get(share.index)?.close();
      connections.set(share.index, await Connection.open(server, { ...side.options, isNoTouch: true, signal }));
    }
    return connections.get(share.index)!;
  }
}
