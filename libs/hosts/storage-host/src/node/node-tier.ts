/** The parts that a node's tiered stores share: the disk for their values, and the gate that loads values for operations. */
import { EntryHeader, parseEntryBody } from '#libs/data/engine';
import { EventReader } from '#libs/data/events';
import type { Disk } from '#libs/foundation/ports';
import { TierGate } from '../keyspace/tier-gate.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { EntryRemover } from '../stores/entry-remover.js';
import { OwnPart } from '../stores/own-part.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { DeferredChange } from '../tier/deferred-changes.js';
import { PacedDisk } from '../tier/paced-disk.js';
import type { WantedValue } from '../tier/tier-loader.js';
import { type OnValue, ValueDisk, type ValueDiskPorts } from '../tier/value-disk.js';
import { ElementApplier } from '../types/element-applier.js';

export class NodeTier {
  readonly disk: ValueDisk;
  readonly gate: TierGate;
  /** Fetches an intact copy of a value from the other owners. */
  askPeers: (store: StoreShards, wanted: WantedValue, done: OnValue) => void = (_store, _wanted, done) =>
    done(undefined);
  /** Memory for a deferred change was freed when it arrived. */
  private readonly elements = new ElementApplier({ freeMemoryForDecided: () => true });

  constructor(
    ports: ValueDiskPorts,
    private readonly remover: EntryRemover,
    pressured: PressuredWrite,
    wake: (names: readonly string[]) => void,
  ) {
    this.disk = new ValueDisk(ports);
    this.gate = new TierGate({ disk: this.disk, timers: ports.timers, remover, pressured, wake });
  }

  add(store: StoreShards): void {
    const { tier } = store;
    if (tier === undefined) return;
    this.disk.begin();
    const ownPart = new OwnPart(tier.keys, store.entries.storedAtMs, store.heldPartitions, true);
    // The log has the evictions that were decided, and replay must not lose further entries.
    tier.mayEvict = (fill) =>
      !this.remover.isReadingLog &&
      store.definition.policy !== 'noeviction' &&
      (store.factor === 1 || ownPart.excess(tier.keys.usedBytes / fill) > 0);
    tier.onEvict = (partition, ref) => this.remover.removeUnlocked(store, partition, ref, 'evicted');
    tier.applyChange = (partition, change) => this.applyChange(store, partition, change);
    tier.loader.leads = (partition) => !this.remover.isReadingLog && store.decides(partition);
    tier.loader.askPeers = (wanted, done) => this.askPeers(store, wanted, done);
  }

  /** Wraps the node's disk for the replay of its log. */
  paced(disk: Disk): Disk {
    return new PacedDisk(disk, (resume) => (this.remover.isReadingLog ? this.disk.whenReady(resume) : resume()));
  }

  /** Runs one bounded step of periodic maintenance. */
  sweep(stores: ReadonlyMap<number, StoreShards>): void {
    for (const { tier } of stores.values()) tier?.sweep();
    if (!this.remover.isReadingLog) this.disk.sweep();
  }

  private applyChange(store: StoreShards, partition: number, { sequence, body }: DeferredChange): void {
    const header = new EntryHeader();
    parseEntryBody(body, 0, body.length, header);
    const fields = { partition, sequence, buffer: body, bodyOffset: 0, bodyLength: body.length };
    this.elements.apply(store, Object.assign(new EventReader(), fields), header, 0);
  }
}
