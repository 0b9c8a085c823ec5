/**
 * Removes what versions have superseded, once those versions are older than the earliest time that can be queried.
 *
 * A change of a large value supersedes nothing by itself. When such changes outweigh their base, the last of them is
 * rewritten as a new base, and only then is the old chain removed.
 */
import {
  encodeString,
  isContinuation,
  isLive,
  keyAfterEntry,
  keyAfterVersion,
  readOrder,
  readVersionKey,
  type VersionRole,
} from '#libs/data/history';
import { equalBytes, latin1Text } from '#libs/foundation/kernel';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { HistoryDisk } from './history-disk.js';
import { type HistoryIndex, HistoryWrites, type StoreHistory } from './history-index.js';
import { ShardWriter } from './shard-writer.js';
import { attempt, attemptAll, type Task } from './task.js';
import type { Chain, StoredVersion, VersionChains } from './version-chains.js';

/** The most chains whose allowance is remembered. Another one is measured on disk again. */
const MAX_ALLOWANCES = 16_384;
/** A transfer counts as running for this long after its last read. */
const TRANSFER_MS = 10_000;

export interface VersionTrimmerParts {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
  readonly chains: VersionChains;
  latestMs(): number;
}

interface DueVersion {
  readonly key: Uint8Array;
  /** Identifies the entry. */
  readonly name: string;
  readonly role: VersionRole;
  readonly bytes: number;
  readonly writer: ShardWriter;
}

export class VersionTrimmer {
  /** By entry, the bytes of changes that may still become due before they outweigh the base. */
  private readonly allowances = new Map<string, number>();

  constructor(private readonly parts: VersionTrimmerParts) {}

  /** `orders` are the oldest entries of the time order. Returns false if they must be tried again later. */
  *trim(store: StoreHistory, orders: readonly OrderedEntry[]): Task<boolean> {
    const { disk, historyIndex } = this.parts;
    const due = orders.map((order) => this.dueOf(store, order));
    // A relinked collection needs its own base before the versions of its former key are removed.
    for (const each of due) if (each.role === 'relink' && (yield* attempt(this.detach(each))) === false) return false;
    if (historyIndex.stores.get(store.storeId) !== store) return false;
    store.floorMs = Math.max(store.floorMs, readOrder(orders[orders.length - 1].key).ms);
    const floor = new HistoryWrites();
    floor.putFloor(store);
    yield* disk.write(floor.finish());
    for (const { name, role, bytes } of due) {
      const allowance = this.allowances.get(name) ?? 0;
      if (allowance > bytes && (role === 'change' || role === 'expiry')) this.allowances.set(name, allowance - bytes);
      else this.allowances.delete(name);
    }
    for (const versions of [latestOf(due, 'whole', 'relink'), latestOf(due, 'expiry')]) {
      const writes = new HistoryWrites();
      yield* attemptAll(versions.map((each) => this.removeEarlier(each, writes)));
      for (const { writer } of versions) if (!writer.isCurrent) writes.forget(writer.shard);
      if (writes.bytes > 0) yield* disk.write(writes.finish());
    }
    for (const each of latestOf(due, 'change')) {
      if (!this.allowances.has(each.name) && (yield* attempt(this.shorten(each))) === false) return false;
    }
    yield* disk.write(orders.map(({ key }) => ({ key, value: undefined })));
    return true;
  }

  private dueOf(store: StoreHistory, { key: order, value: key }: OrderedEntry): DueVersion {
    const { partition, role, bytes } = readOrder(order);
    const { prefix } = readVersionKey(key);
    return {
      key,
      name: latin1Text(prefix, 0, prefix.length),
      role,
      bytes,
      writer: new ShardWriter(this.parts, store, partition),
    };
  }

  /** Keeps the version that has the value, and all before it if that one continues them. */
  private *removeEarlier({ key, writer }: DueVersion, writes: HistoryWrites): Task {
    let isPresent = false;
    const source = yield* this.parts.chains.search(key, (stored) => {
      isPresent ||= isSameKey(stored.key, key);
      return !isPresent || stored.version.cause !== 'expire';
    });
    if (!isPresent) return;
    const to = keyAfterEntry(readVersionKey(key).prefix);
    if (source === undefined || !isSameKey(source.key, key)) {
      yield* writer.removeAll({ from: keyAfterVersion(key), to: source?.key ?? to }, writes);
    }
    if (source === undefined || isContinuation(source.version.link)) return;
    yield* writer.removeAll({ from: keyAfterVersion(source.key), to }, writes);
    // A removal goes last, because it hides the earlier versions.
    if (!isLive(source.version.cause) && writer.isCurrent) writes.removeVersion(writer.store, writer.partition, source);
  }

  private *detach({ key, writer }: DueVersion): Task<boolean> {
    const stored = yield* this.read(key);
    if (stored?.version.cause !== 'relinked') return true;
    if (writer.shard.sinceMs === 0) return false;
    const chain = yield* this.parts.chains.find(key);
    return chain === undefined || (yield* this.rebase(writer, stored, chain));
  }

  private *shorten({ key, name, writer }: DueVersion): Task<boolean> {
    const stored = yield* this.read(key);
    if (stored === undefined) return true;
    // The rest of the chain may still be arriving.
    if (writer.shard.sinceMs === 0) return true;
    const chain = yield* this.parts.chains.find(key);
    let oldest = key;
    if (chain !== undefined && chain.changeBytes <= chain.baseBytes) {
      if (this.allowances.size >= MAX_ALLOWANCES) this.allowances.clear();
      this.allowances.set(name, chain.baseBytes - chain.changeBytes);
      oldest = chain.ranges[chain.ranges.length - 1].to;
    } else if (chain !== undefined && !(yield* this.rebase(writer, stored, chain))) return false;
    yield* writer.removeAll({ from: keyAfterVersion(oldest), to: keyAfterEntry(readVersionKey(key).prefix) });
    return true;
  }

  /** Returns false during a transfer, which could get the version as a change and then miss the chain before it. */
  private *rebase(writer: ShardWriter, stored: StoredVersion, chain: Chain): Task<boolean> {
    const { chains, latestMs } = this.parts;
    const isBeingSent = (): boolean => latestMs() < writer.shard.sentAtMs + TRANSFER_MS;
    if (isBeingSent()) return false;
    const { key, version } = stored;
    const past = yield* chains.replay(chain);
    const value =
      past.bytes === undefined
        ? yield* chains.writeParts(writer, key, past, { ...version, stamp: version.link?.stamp ?? 0 })
        : encodeString(version, past.bytes);
    if (isBeingSent()) return false;
    yield* writer.put({ key, value }, stored);
    return true;
  }

  private *read(key: Uint8Array): Task<StoredVersion | undefined> {
    const stored = yield* this.parts.chains.search(key, () => true);
    return stored !== undefined && isSameKey(stored.key, key) ? stored : undefined;
  }
}

/** Returns each entry's latest version with one of the roles. It leads to all earlier ones. */
function latestOf(due: readonly DueVersion[], ...roles: readonly VersionRole[]): readonly DueVersion[] {
  return [...new Map(due.filter(({ role }) => roles.includes(role)).map((each) => [each.name, each])).values()];
}

function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && equalBytes(a, 0, b, 0, a.length);
}
