/**
 * Puts the keys of each store in compression zones, by the users that may write there without reading all of it. A zone
 * stands for those of them that may read its keys. Its dictionaries are therefore safe for them under any later rules too.
 */
import { type CommandDirectory, keyScopesOf, patternsInStore } from '#libs/commands';
import { type ClusterTable, recordedScopes } from '#libs/control/cluster';
import { BLIND_ZONE, OPEN_ZONE, type ZoneOfKey } from '#libs/data/engine';
import { latin1Bytes, sha1Hex } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { globMatch } from '#libs/protocol/resp';
import type { KeyPatterns } from '../stores/limited-readers.js';
import type { StoreShards } from '../stores/store-shards.js';

/** A scope still counts for this long after it has left the table, because a gateway may have an older table. */
const LINGER_MS = 60_000;
const ZONE_HEX_DIGITS = 12;
const ZONE_COUNT = 16 ** ZONE_HEX_DIGITS;

export class KeyZones {
  private table: ClusterTable | undefined;
  /** The scopes, each with the time until which it counts. */
  private readonly scopes = new Map<string, number>();

  constructor(
    private readonly stores: ReadonlyMap<number, StoreShards>,
    private readonly commands: CommandDirectory,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
  ) {}

  follow(table: ClusterTable): void {
    const { users, settings } = table;
    if (users === this.table?.users && settings === this.table?.settings) return;
    this.table = table;
    const { scopes } = this;
    const endMs = this.clock.monotonicMs() + LINGER_MS;
    for (const [scope, untilMs] of scopes) scopes.set(scope, Math.min(untilMs, endMs));
    const current = [...keyScopesOf(users ?? [], this.commands).values(), ...recordedScopes(table)];
    const added = current.filter((scope) => !scopes.has(scope));
    for (const scope of current) scopes.set(scope, Infinity);
    for (const store of this.storesDividedBy(added)) this.divide(store);
  }

  sweep(): void {
    const { scopes } = this;
    const ended = [...scopes].filter(([, untilMs]) => untilMs <= this.clock.monotonicMs()).map(([scope]) => scope);
    if (ended.length === 0) return;
    for (const scope of ended) scopes.delete(scope);
    for (const store of this.storesDividedBy(ended)) this.divide(store, true);
  }

  divide(store: StoreShards, hasLostScope = false): void {
    const all = Array.from(this.scopes.keys(), (scope) => patternsInStore(scope, store.definition.name));
    store.limitedReaders = all.filter(divides);
    store.engine.compression?.setZones(zonesOf(store.limitedReaders), hasLostScope);
  }

  private storesDividedBy(scopes: readonly string[]): readonly StoreShards[] {
    return [...this.stores.values()].filter(({ definition }) =>
      scopes.some((scope) => divides(patternsInStore(scope, definition.name))),
    );
  }
}

function divides({ readable, writable }: KeyPatterns): boolean {
  return writable.length > 0 && !readable.includes('*');
}

/** A key's zone is the sum of a hash for each distinct set of patterns that may read it. */
function zonesOf(users: readonly KeyPatterns[]): ZoneOfKey | undefined {
  if (users.length === 0) return undefined;
  const byReadable = new Map<string, KeyPatterns>();
  for (const { readable, writable } of users) {
    const name = readable.toSorted().join(' ');
    byReadable.set(name, { readable, writable: [...writable, ...(byReadable.get(name)?.writable ?? [])] });
  }
  const readers = Array.from(byReadable, ([name, { readable, writable }]) => ({
    hash: Number.parseInt(sha1Hex(latin1Bytes(name)).slice(0, ZONE_HEX_DIGITS), 16),
    readable: readable.map(latin1Bytes),
    writeOnly: writable.filter((pattern) => !readable.includes(pattern)).map(latin1Bytes),
  }));
  return (buffer, offset, length) => {
    let zone = OPEN_ZONE;
    for (const { hash, readable, writeOnly } of readers) {
      if (matchesAny(readable, buffer, offset, length)) zone = (zone + hash) % ZONE_COUNT;
      // `allkeys` covers the empty key, which `*` does not match.
      else if (length === 0 || matchesAny(writeOnly, buffer, offset, length)) return BLIND_ZONE;
    }
    return zone;
  };
}

function matchesAny(globs: readonly Uint8Array[], buffer: Uint8Array, offset: number, length: number): boolean {
  for (const glob of globs) if (globMatch(glob, buffer, offset, length)) return true;
  return false;
}
