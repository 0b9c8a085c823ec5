/**
 * The state that one shard had at a cut, while clients keep changing the shard.
 *
 * Reads scan the shard in hash order. If a key that the scan has not reached is about to change, its entry is saved first
 * and the key is marked as settled, so that the scan skips it. Each key is thus encoded once, in its state at the cut.
 *
 * A transaction that was decided at the cut but only prepared here belongs to the cut. Its keys are locked until it is
 * applied. That change is let through, and the scan waits for it.
 */
import { type CutHead, readSelectedKey, type WantedKey } from '#libs/commands';
import { ABSENT, type EntryRef, prefixOf, SCAN_END } from '#libs/data/engine';
import { ALL_DATABASES, ByteReader, latin1Text, NO_BYTES } from '#libs/foundation/kernel';
import type { StoreShards } from '../stores/store-shards.js';
import type { StoreTier } from '../tier/store-tier.js';
import { TierSnapshot } from '../tier/tier-snapshot.js';
import { CUT_BOUNDS } from './cut-bounds.js';
import { CutFailure, type EntryEncoder, withOwnKey } from './entry-encoder.js';
import type { SettledKeys } from './settled-keys.js';
import { ShardOutput } from './shard-output.js';

/** What the shards of one store's cut share. */
export interface ShardCutParts {
  readonly store: StoreShards;
  readonly encoder: EntryEncoder;
  readonly settled: SettledKeys;
  /** Counts memory that saved entries take, or release if negative. Throws CutFailure at the bound. */
  charge(bytes: number): void;
  /** Runs the action unless the cut has ended, and ends the cut if it throws. */
  guard(action: () => void): void;
}

export class ShardCut {
  /** The ids of the decided transactions that were prepared here at the cut. */
  private awaited: string[] = [];
  /** If the cut is limited to some keys: those that the output does not have yet. They take the place of the scan. */
  private wanted: Map<string, WantedKey> | undefined;
  /** The remaining keys that a reader has selected after the cut was taken. They take the place of the scan too. */
  private selection: ByteReader | undefined;
  /** Where the scan continues. */
  private prefix = 0;
  private readonly output: ShardOutput;
  private onDisk: TierSnapshot | undefined;
  /** The saved entries whose values are being read from disk. */
  private diskReads = 0;
  /** The part of the output that has been charged. What the scan adds is bounded by the chunk length instead. */
  private chargedBytes = 0;
  private sent = NO_BYTES;
  private nextIndex = 0;

  constructor(
    private readonly parts: ShardCutParts,
    private readonly partition: number,
  ) {
    this.output = new ShardOutput(parts.encoder);
  }

  get isScanned(): boolean {
    return this.prefix === SCAN_END;
  }

  /** Whether a transaction of the cut has yet to be applied here. */
  get isAwaiting(): boolean {
    if (this.awaited.length === 0) return false;
    const { transactions } = this.parts.store;
    this.awaited = this.awaited.filter((id) => transactions.holder(this.partition, id)?.stage === 'prepared');
    return this.awaited.length > 0;
  }

  await(transactionId: string): void {
    this.awaited.push(transactionId);
  }

  limitTo(keys: readonly WantedKey[]): void {
    this.wanted = new Map(keys.map((each) => [nameOf(each.database, each.key), each]));
  }

  /** Keeps the key's state at the cut, unless the output has it already. */
  save(database: number, key: Uint8Array, isEvicted: boolean): void {
    const { partition, output } = this;
    const { store, settled } = this.parts;
    const { engine, tier } = store;
    if (this.isScanned || prefixOf(engine.hashOf(database, key, 0, key.length), engine.hashLow) < this.prefix) return;
    if (this.wanted === undefined) {
      if (settled.has(partition, database, key) || this.belongsToCut(key)) return;
      this.settle(database, key);
    } else if (!this.wanted.delete(nameOf(database, key))) return;
    const ref = engine.find(partition, database, key, 0, key.length);
    if (ref === ABSENT) return tier === undefined ? undefined : this.saveFromDisk(tier, database, key);
    const head = this.parts.encoder.headOf(partition, ref);
    if (head === undefined) return;
    const bytesBefore = output.bytes;
    // A frozen collection would keep the memory that the eviction is meant to free.
    const isCopied = output.addEntry(head, ref) && (isEvicted || engine.bytesOf(ref) <= CUT_BOUNDS.maxCopiedTreeBytes);
    this.charge(output.bytes - bytesBefore);
    for (let isDone = !isCopied; !isDone;) {
      const { bytes } = output;
      isDone = output.encodePiece();
      this.charge(output.bytes - bytes);
    }
  }

  /** See `Cuts.read`. */
  read(index: number, selection?: Uint8Array): Uint8Array | null | string {
    const { output } = this;
    if (index === this.nextIndex - 1 && this.sent.length > 0) return this.sent;
    // This may be a delayed request that the client has repeated long ago, so the cut goes on.
    if (index !== this.nextIndex) return `ERR the next chunk is ${this.nextIndex}`;
    this.sent = NO_BYTES;
    if (this.isAwaiting) return NO_BYTES;
    if (selection !== undefined && this.selection === undefined && this.prefix === 0) {
      this.parts.charge(selection.length);
      this.selection = new ByteReader(selection);
    }
    if (!this.fill()) return NO_BYTES;
    this.sent = output.takeChunk();
    this.charge(Math.min(0, output.bytes - this.chargedBytes));
    if (this.sent.length > 0) this.nextIndex++;
    return this.sent.length === 0 && this.isScanned && this.diskReads === 0 ? null : this.sent;
  }

  release(): void {
    this.output.release();
  }

  /** Whether the change is that of an awaited transaction, which alone may change its keys within a transaction. */
  private belongsToCut(key: Uint8Array): boolean {
    if (this.awaited.length === 0) return false;
    const { transactions, journal } = this.parts.store;
    const holder = transactions.locks.get(latin1Text(key, 0, key.length));
    if (holder?.partition !== this.partition || !this.awaited.includes(holder.id)) return false;
    if (journal === undefined) throw new CutFailure('a key of an unfinished transaction was changed');
    return true;
  }

  private saveFromDisk(tier: StoreTier, database: number, key: Uint8Array): void {
    const { partition, output } = this;
    const ref = tier.find(partition, database, key, 0, key.length);
    const found = ref === ABSENT ? undefined : this.parts.encoder.headOf(partition, -ref);
    if (found === undefined) return;
    const head = withOwnKey(found);
    const stub = tier.stubOf(ref);
    const isCurrent = !tier.deferred.byId.has(stub.id);
    const add = (value: Uint8Array | undefined): void => {
      if (value === undefined || !isCurrent) throw new CutFailure('a value of a tiered store cannot be read from disk');
      const { bytes } = output;
      this.diskReads--;
      output.addValue(head, stub, value);
      this.charge(output.bytes - bytes);
    };
    this.diskReads++;
    tier.disk.readBeforeRelease(stub, (value) => this.parts.guard(() => add(value)));
  }

  /** Works towards a full chunk. Returns false while it waits for the disk. A scan then continues by itself. */
  private fill(): boolean {
    const { output } = this;
    for (let steps = 0; !output.hasChunk; steps++) {
      if (output.hasLongValue) output.encodePiece();
      else if (this.isScanned || steps >= CUT_BOUNDS.maxReadSteps) break;
      else if (this.wanted !== undefined) this.addWanted(this.wanted);
      else if (!this.scanStep()) return false;
    }
    return true;
  }

  private addWanted(wanted: Map<string, WantedKey>): void {
    if (wanted.size === 0) return void (this.prefix = SCAN_END);
    const [[name, { database, key }]] = wanted;
    wanted.delete(name);
    this.addKey(database, key);
  }

  private addKey(database: number, key: Uint8Array): void {
    const { partition } = this;
    const { store, encoder } = this.parts;
    const ref = store.engine.find(partition, database, key, 0, key.length);
    if (ref === ABSENT) return store.tier === undefined ? undefined : this.saveFromDisk(store.tier, database, key);
    const head = encoder.headOf(partition, ref);
    if (head !== undefined) this.output.addEntry(head, ref);
  }

  private scanStep(): boolean {
    const { store, settled } = this.parts;
    let next: number | undefined;
    if (this.selection !== undefined) next = this.saveSelected(this.selection);
    else next = store.tier === undefined ? this.scanMemory() : this.scanTiers(store.tier);
    if (next === undefined) return false;
    this.prefix = next;
    if (!this.isScanned) return true;
    const { bytes } = settled;
    settled.clear(this.partition);
    this.parts.charge(settled.bytes - bytes);
    return true;
  }

  /** Saves the next selected key. Returns the prefix, or undefined while too many values are being read from disk. */
  private saveSelected(selection: ByteReader): number | undefined {
    if (this.diskReads >= CUT_BOUNDS.stepEntries) return undefined;
    if (selection.remaining === 0) {
      this.selection = undefined;
      this.parts.charge(-selection.buffer.length);
      return SCAN_END;
    }
    const { database, key } = readSelectedKey(selection);
    if (this.parts.settled.has(this.partition, database, key)) return this.prefix;
    this.settle(database, key);
    this.addKey(database, key);
    return this.prefix;
  }

  /** Returns the next prefix. A step copies at most one long string: it then settles what it has added, and is repeated. */
  private scanMemory(): number {
    const { partition, prefix, output } = this;
    const added: CutHead[] = [];
    let hasLongString = false;
    let isInterrupted = false;
    const next = this.parts.store.engine.scan(partition, ALL_DATABASES, prefix, CUT_BOUNDS.stepEntries, (ref) => {
      const head = this.unsettledHeadOf(ref);
      if (head === undefined) return;
      isInterrupted = hasLongString;
      if (isInterrupted) return;
      const { bytes } = output;
      output.addEntry(head, ref);
      added.push(head);
      hasLongString = output.bytes - bytes >= CUT_BOUNDS.chunkBytes;
    });
    if (!isInterrupted) return next;
    for (const { database, key } of added) this.settle(database, key);
    return prefix;
  }

  /** Returns the next prefix, or undefined while values are being read from disk. */
  private scanTiers(tier: StoreTier): number | undefined {
    const { partition, prefix, output } = this;
    const onDisk = (this.onDisk ??= new TierSnapshot());
    const next = onDisk.scan(tier, partition, ALL_DATABASES, prefix, CUT_BOUNDS.stepEntries, (ref, value) => {
      const head = this.unsettledHeadOf(ref);
      if (head === undefined) return;
      if (value === undefined) output.addEntry(head, ref);
      else output.addValue(head, tier.stubOf(-ref), value);
    });
    if (onDisk.failures >= CUT_BOUNDS.maxDiskFailures) {
      throw new CutFailure(`values of a tiered store cannot be read from disk: ${onDisk.error?.message}`);
    }
    onDisk.awaits(() => this.parts.guard(() => void this.fill()));
    return next;
  }

  private unsettledHeadOf(ref: EntryRef): CutHead | undefined {
    const { encoder, settled } = this.parts;
    const head = encoder.headOf(this.partition, ref);
    return head === undefined || settled.has(this.partition, head.database, head.key) ? undefined : head;
  }

  private settle(database: number, key: Uint8Array): void {
    const { settled } = this.parts;
    const { bytes } = settled;
    settled.add(this.partition, database, key);
    this.parts.charge(settled.bytes - bytes);
  }

  private charge(bytes: number): void {
    this.chargedBytes += bytes;
    this.parts.charge(bytes);
  }
}

function nameOf(database: number, key: Uint8Array): string {
  return `${database}/${latin1Text(key, 0, key.length)}`;
}
