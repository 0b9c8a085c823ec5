/**
 * The source of the scripts that a gateway has seen, bounded in number and bytes. Scripts from SCRIPT LOAD and scripts
 * from EVAL each keep half of the bounds, so that endless distinct EVAL bodies do not evict loaded scripts. Within each
 * class, a script that was used since the last eviction pass gets a second chance.
 */
import { CLUSTER_LIMITS } from '#libs/control/cluster';
import { equalViews, latin1Bytes, latin1Text, viewFor } from '#libs/foundation/kernel';
import type { CallableCode } from '#libs/hosts/script-host';
import type { ScriptOptions } from '../context/options.js';

export const SHA_CHARS = 40;
/** The sender for all users that are not confined to a store. Every user may call their scripts. */
export const UNCONFINED = CLUSTER_LIMITS.maxStoreId + 1;
/** The memory that a script counts for in addition to its source. */
const SCRIPT_OVERHEAD_BYTES = 256;
/** The size of the two tables that find a recent script without building a string or hashing its source. */
const RECENT_SLOTS = 1024;
/** The number of bytes of a source that choose its slot. */
const SAMPLED_BYTES = 32;

export interface CachedScript extends CallableCode {
  /** The script has a shebang without the flag `no-writes`. */
  readonly declaresWrites: boolean;
  /** The ids of the stores whose confined users have sent the source, and {@link UNCONFINED}, oldest first. */
  readonly senders?: ReadonlySet<number> | undefined;
}

interface Entry extends CachedScript {
  isUsed: boolean;
  senders: Set<number> | undefined;
  readonly sourceView: DataView;
  readonly shaView: DataView;
}

/** One class of scripts, oldest first. */
class Queue {
  readonly entries = new Map<string, Entry>();
  bytes = 0;

  add(entry: Entry): void {
    this.entries.set(entry.sha, entry);
    this.bytes += bytesOf(entry.source);
  }

  delete(entry: Entry): void {
    if (this.entries.delete(entry.sha)) this.bytes -= bytesOf(entry.source);
  }

  moveToEnd(entry: Entry): void {
    this.entries.delete(entry.sha);
    this.entries.set(entry.sha, entry);
  }

  /** Returns the oldest entry that is neither used nor `spared`. The used entries before it move to the end. */
  victim(spared: Entry): Entry | undefined {
    for (const entry of this.entries.values()) {
      if (entry === spared) continue;
      if (!entry.isUsed) return entry;
      entry.isUsed = false;
      this.moveToEnd(entry);
    }
    return undefined;
  }
}

export class ScriptCache {
  evictions = 0;
  private loaded = new Queue();
  private evaluated = new Queue();
  private readonly bySha = Array.from<Entry | undefined>({ length: RECENT_SLOTS });
  private readonly bySource = Array.from<Entry | undefined>({ length: RECENT_SLOTS });
  private lastFound: Entry | undefined = undefined;

  constructor(private readonly bounds: ScriptOptions) {}

  get count(): number {
    return this.loaded.entries.size + this.evaluated.entries.size;
  }

  get bytes(): number {
    return this.loaded.bytes + this.evaluated.bytes;
  }

  /** Whether a source of this length can be cached at all. */
  admits(length: number): boolean {
    return length + SCRIPT_OVERHEAD_BYTES <= this.bounds.maxCachedBytes;
  }

  /** `sha` must be in lower case. */
  get(sha: string): CachedScript | undefined {
    return used(this.entry(sha));
  }

  isLoaded(sha: string): boolean {
    return this.loaded.entries.has(sha);
  }

  /** Finds a script by the 40 characters at `offset`, ignoring case. */
  findSha(buffer: Uint8Array, offset: number): CachedScript | undefined {
    const slot = shaSlot(buffer[offset], buffer[offset + 1], buffer[offset + 2]);
    const recent = this.bySha[slot];
    if (recent !== undefined && equalViews(viewFor(buffer), offset, recent.shaView, 0, SHA_CHARS)) return used(recent);
    const entry = this.entry(latin1Text(buffer, offset, SHA_CHARS).toLowerCase());
    if (entry !== undefined) this.bySha[slot] = entry;
    return used(entry);
  }

  /** Finds a script that was recently added with this source. After undefined, the script may still be cached. */
  findRecentSource(buffer: Uint8Array, offset: number, length: number): CachedScript | undefined {
    if (hasSource(this.lastFound, buffer, offset, length)) return used(this.lastFound);
    const recent = this.bySource[sourceSlot(buffer, offset, length)];
    return hasSource(recent, buffer, offset, length) ? used((this.lastFound = recent)) : undefined;
  }

  /** Keeps `script.source` without copying it. Adding a cached script again can only make it a loaded one. */
  add(script: CachedScript, isLoaded: boolean): void {
    const { sha, source, flagBits, declaresWrites, isConfined } = script;
    if (!this.admits(source.length)) return;
    const entry = this.entry(sha) ?? {
      sha,
      source,
      flagBits,
      declaresWrites,
      isConfined,
      isUsed: false,
      senders: undefined,
      sourceView: viewFor(source),
      shaView: viewFor(latin1Bytes(sha)),
    };
    this.bySource[sourceSlot(source, 0, source.length)] = entry;
    if (this.isLoaded(sha)) return;
    this.evaluated.delete(entry);
    const queue = isLoaded ? this.loaded : this.evaluated;
    queue.add(entry);
    while (this.count > this.bounds.maxCachedScripts || this.bytes > this.bounds.maxCachedBytes) {
      if (!this.evictOtherThan(entry)) break;
    }
    // An eviction pass moves used scripts to the end, so the new script would otherwise be the next victim.
    queue.moveToEnd(entry);
  }

  addSender(sha: string, sender: number): void {
    const entry = this.entry(sha);
    if (entry === undefined) return;
    const senders = (entry.senders ??= new Set()).add(sender);
    if (senders.size > CLUSTER_LIMITS.maxStores + 1) senders.delete([...senders].filter((id) => id !== UNCONFINED)[0]);
  }

  hasSender(sha: string, sender: number): boolean {
    return this.entry(sha)?.senders?.has(sender) === true;
  }

  clear(): void {
    this.loaded = new Queue();
    this.evaluated = new Queue();
    this.bySha.fill(undefined);
    this.bySource.fill(undefined);
    this.lastFound = undefined;
  }

  private entry(sha: string): Entry | undefined {
    return this.loaded.entries.get(sha) ?? this.evaluated.entries.get(sha);
  }

  private evictOtherThan(spared: Entry): boolean {
    const { loaded, evaluated } = this;
    const [first, second] = this.isOverShare(evaluated) ? [evaluated, loaded] : [loaded, evaluated];
    const victim = first.victim(spared) ?? second.victim(spared);
    if (victim === undefined) return false;
    const { sha, source } = victim;
    loaded.delete(victim);
    evaluated.delete(victim);
    forget(this.bySha, shaSlot(sha.charCodeAt(0), sha.charCodeAt(1), sha.charCodeAt(2)), victim);
    forget(this.bySource, sourceSlot(source, 0, source.length), victim);
    if (this.lastFound === victim) this.lastFound = undefined;
    this.evictions++;
    return true;
  }

  private isOverShare({ entries, bytes }: Queue): boolean {
    return 2 * entries.size > this.bounds.maxCachedScripts || 2 * bytes > this.bounds.maxCachedBytes;
  }
}

function bytesOf(source: Uint8Array): number {
  return source.length + SCRIPT_OVERHEAD_BYTES;
}

function hasSource(entry: Entry | undefined, buffer: Uint8Array, offset: number, length: number): boolean {
  return entry?.source.length === length && equalViews(viewFor(buffer), offset, entry.sourceView, 0, length);
}

function used(entry: Entry | undefined): Entry | undefined {
  if (entry !== undefined) entry.isUsed = true;
  return entry;
}

function forget(recent: (Entry | undefined)[], slot: number, entry: Entry): void {
  if (recent[slot] === entry) recent[slot] = undefined;
}

/** The result does not depend on the case of the three hex digits. */
function shaSlot(first: number, second: number, third: number): number {
  return slotOf((first << 16) | (second << 8) | third | 0x202020);
}

function sourceSlot(buffer: Uint8Array, offset: number, length: number): number {
  const step = Math.ceil(length / SAMPLED_BYTES);
  let hash = length;
  for (let at = 0; at < length; at += step) hash = (Math.imul(hash, 31) + buffer[offset + at]) | 0;
  return slotOf(hash);
}

function slotOf(hash: number): number {
  return (Math.imul(hash, 0x9e3779b1) >>> 16) % RECENT_SLOTS;
}
