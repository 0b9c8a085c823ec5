/** Applies each operation both to an engine with an eviction policy and to a plain Map, and compares the two. */
import { ALL_DATABASES, ByteWriter, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import type { CompressionMode } from '../compression/compression.js';
import {
  compressAll,
  dictionaryBytesOf,
  engineIn,
  expectNothingCompressed,
} from '../compression/compression.support.spec.js';
import { EntryView } from '../records/entry-view.js';
import { encodeEntryBody } from '../records/record.js';
import { ABSENT } from '../records/entry-ref.js';
import type { StoreEngine } from '../store-engine.js';
import type { PolicyOptions } from './registry.js';

export const START_MS = 1_700_000_000_000;

export interface RunOptions {
  readonly partitions: number;
  readonly limitBytes: number;
  readonly policy: PolicyOptions;
  readonly segmentBytes?: number;
  readonly shardPages?: number;
  readonly keepsTimes?: boolean;
  readonly compression?: CompressionMode;
}

interface ModelEntry {
  value: string;
  expiresAtMs: number;
  createdAtMs: number;
  modifiedAtMs: number;
  /** False if the engine stopped keeping times while this entry existed. Its times may then differ from the model's. */
  isTimed: boolean;
  version: number;
  /** Whether it has replaced another value, which may have been examined at the same address. */
  isOverwritten: boolean;
}

export class PolicyRun {
  readonly engine: StoreEngine;
  readonly model = new Map<string, ModelEntry>();
  nowMs = START_MS;
  private readonly partitions: number;
  private readonly writer = new ByteWriter();
  private readonly view = new EntryView();
  private highestUsed = 0;
  private version = 0;
  private keepsTimes: boolean;
  /** The latest time that the engine has been given. */
  private latestMs = 0;
  /**
   * The time that the engine was given last. Changes get this time, even if it is earlier than `latestMs`, as in a
   * replay.
   */
  private changeMs = 0;

  constructor({
    partitions,
    limitBytes,
    policy,
    segmentBytes = 4096,
    shardPages,
    keepsTimes = false,
    compression = 'off',
  }: RunOptions) {
    this.partitions = partitions;
    this.keepsTimes = keepsTimes;
    this.engine = engineIn(compression, {
      partitionCount: partitions,
      hashSeed: 7,
      limitBytes,
      policy,
      segmentBytes,
      shardPages,
      keepsTimes,
    });
  }

  partitionOf(key: string): number {
    return Number(key.slice(1)) % this.partitions;
  }

  /** Returns false if the engine refuses the entry. */
  set(key: string, value: string, expiresAtMs = 0): boolean {
    const keyBytes = latin1Bytes(key);
    const valueBytes = latin1Bytes(value);
    const { writer } = this;
    writer.reset();
    const length = encodeEntryBody(
      writer,
      0,
      0,
      expiresAtMs,
      keyBytes,
      0,
      keyBytes.length,
      valueBytes,
      0,
      valueBytes.length,
    );
    this.highestUsed = this.limitedBytes;
    const version = ++this.version & 0xffff;
    const stored = this.engine.applySet(this.partitionOf(key), version, writer.buffer, 0, length, this.nowMs);
    this.noteTime();
    const old = this.model.get(key);
    const times = { createdAtMs: old?.createdAtMs ?? this.changeMs, modifiedAtMs: this.changeMs };
    const isTimed = old?.isTimed ?? this.keepsTimes;
    if (stored)
      this.model.set(key, { value, expiresAtMs, ...times, isTimed, version, isOverwritten: old !== undefined });
    return stored;
  }

  /** Whether a storage node would evict now: 90 % of the limit is used, not counting reclaimable memory. */
  get isUnderPressure(): boolean {
    const { usedBytes, reclaimableBytes, limitBytes } = this.engine;
    return usedBytes - reclaimableBytes >= limitBytes * 0.9;
  }

  find(key: string): number {
    const bytes = latin1Bytes(key);
    return this.engine.find(this.partitionOf(key), 0, bytes, 0, bytes.length);
  }

  /** Reads a key as a client would. Returns false if it is missing. */
  get(key: string): boolean {
    const ref = this.find(key);
    if (ref !== ABSENT) {
      this.engine.touch(this.partitionOf(key), ref, this.nowMs);
      this.noteTime();
    }
    return ref !== ABSENT;
  }

  idleSinceMs(key: string): number {
    return this.engine.times.idleSinceMs(this.partitionOf(key), this.find(key));
  }

  createdAtMs(key: string): number {
    return this.engine.times.createdAtMs(this.partitionOf(key), this.find(key));
  }

  remove(key: string): void {
    const ref = this.find(key);
    if (ref === ABSENT) return;
    this.engine.applyRemove(this.partitionOf(key), ref);
    this.model.delete(key);
  }

  expire(key: string, expiresAtMs: number): void {
    const ref = this.find(key);
    const version = ++this.version & 0xffff;
    if (ref === ABSENT || !this.engine.applyExpiry(this.partitionOf(key), ref, version, expiresAtMs)) return;
    Object.assign(this.model.get(key)!, { expiresAtMs, modifiedAtMs: this.changeMs, version });
  }

  changePolicy(policy: PolicyOptions, keepsTimes: boolean): void {
    this.engine.setPolicy(policy, keepsTimes);
    this.keepsTimes = keepsTimes;
    if (!keepsTimes) for (const entry of this.model.values()) entry.isTimed = false;
  }

  /** Removes a partition's entries and inserts them again, as a move does. Entries that no longer fit are lost. */
  moveOutAndIn(partition: number): void {
    const { engine, view } = this;
    const copies: { key: string; body: Uint8Array; version: number; createdAtMs: number; modifiedAtMs: number }[] = [];
    engine.forEach(partition, (ref) => {
      const key = this.keyAt(ref);
      const body = view.buffer.slice(view.bodyOffset, view.bodyOffset + view.bodyLength);
      const createdAtMs = engine.times.createdAtMs(partition, ref);
      const modifiedAtMs = engine.times.modifiedAtMs(partition, ref);
      copies.push({ key, body, version: view.version, createdAtMs, modifiedAtMs });
    });
    engine.applyClear(partition, ALL_DATABASES);
    if (copies.length > 0) this.noteTime();
    for (const { key, body, version, createdAtMs, modifiedAtMs } of copies) {
      this.highestUsed = this.limitedBytes;
      if (!engine.applySet(partition, version, body, 0, body.length, this.nowMs)) {
        this.model.delete(key);
        continue;
      }
      const ref = this.find(key);
      engine.times.setCreated(partition, ref, createdAtMs);
      engine.times.setModified(partition, ref, modifiedAtMs);
    }
  }

  clear(partition: number): void {
    this.engine.applyClear(partition, ALL_DATABASES);
    for (const key of this.model.keys()) if (this.partitionOf(key) === partition) this.model.delete(key);
  }

  /** Evicts entries and returns the victims' keys in order. Every `keepEvery`-th victim is not removed. */
  evict(maxEntries: number, keepEvery = 0): string[] {
    const victims: string[] = [];
    this.noteTime();
    const count = this.engine.evict(maxEntries, this.nowMs, (partition, ref) => {
      const key = this.keyAt(ref);
      expect(this.partitionOf(key)).toBe(partition);
      expect(this.model.has(key)).toBe(true);
      victims.push(key);
      if (keepEvery > 0 && victims.length % keepEvery === 0) return;
      this.engine.applyRemove(partition, ref);
      this.model.delete(key);
    });
    expect(count).toBe(victims.length);
    expect(count).toBeLessThanOrEqual(maxEntries);
    return victims;
  }

  /** Removes the entries that the engine reports as expired, and returns their keys. */
  collect(maxEntries: number): string[] {
    const keys: string[] = [];
    this.noteTime();
    this.engine.collectExpired(this.nowMs, maxEntries, (partition, ref) => {
      const key = this.keyAt(ref);
      keys.push(key);
      this.engine.applyRemove(partition, ref);
      expect(this.model.delete(key)).toBe(true);
    });
    return keys;
  }

  /** Checks the memory accounting, which must be consistent after every operation. */
  checkAccounts(): void {
    const stats = this.engine.stats();
    expect(stats.entries).toBe(this.model.size);
    expect(stats.entryBytes + stats.indexBytes).toBe(stats.usedBytes);
    expect(stats.usedBytes + stats.freeBytes).toBe(stats.segmentBytes);
    expect(stats.reclaimableBytes).toBeGreaterThanOrEqual(0);
    expect(this.limitedBytes).toBeLessThanOrEqual(Math.max(stats.limitBytes, this.highestUsed));
    this.highestUsed = this.limitedBytes;
  }

  /** The used bytes without the dictionaries, which the limit never refuses. */
  private get limitedBytes(): number {
    return this.engine.usedBytes - dictionaryBytesOf(this.engine);
  }

  /** Runs one step of compression. Only a renewal may exceed the limit. */
  compress(maxMicros: number): void {
    const isRenewing = this.engine.compression?.isRenewing;
    this.engine.compress(maxMicros);
    if (isRenewing) this.highestUsed = this.limitedBytes;
  }

  /** Lets compression finish, and checks that it has missed no value of at least `leastLength` bytes. */
  checkCompressed(leastLength: number): void {
    this.engine.setLimit(Infinity);
    compressAll(this.engine);
    const missed = [...this.model].filter(
      ([key, { value, isOverwritten }]) =>
        value.length >= leastLength &&
        !isOverwritten &&
        this.engine.readStored(this.find(key), this.view) === undefined,
    );
    expect(missed.map(([key]) => key)).toEqual([]);
  }

  checkContents(): void {
    let payloadBytes = 0;
    let compressedEntries = 0;
    for (const [key, entry] of this.model) {
      const { value, expiresAtMs } = entry;
      const ref = this.find(key);
      expect(ref).not.toBe(ABSENT);
      this.engine.read(ref, this.view);
      const { buffer, valueOffset, valueLength } = this.view;
      expect(latin1Text(buffer, valueOffset, valueLength)).toBe(value);
      expect([this.view.expiresAtMs, this.view.version]).toEqual([expiresAtMs, entry.version]);
      if (this.view.isCompressed) compressedEntries++;
      this.checkTimes(key, ref, entry);
      payloadBytes += key.length + value.length;
    }
    let walked = 0;
    for (let partition = 0; partition < this.partitions; partition++) {
      this.engine.forEach(partition, (ref) => {
        walked++;
        expect(this.model.has(this.keyAt(ref))).toBe(true);
      });
    }
    expect(walked).toBe(this.model.size);
    expect(this.engine.stats()).toMatchObject({
      payloadBytes: payloadBytes - this.engine.savedBytes,
      compressedEntries,
    });
  }

  /** An entry's times must be exact if the engine has always kept them, and must never be in the future. */
  private checkTimes(key: string, ref: number, { createdAtMs, modifiedAtMs, isTimed }: ModelEntry): void {
    const { times, policy } = this.engine;
    const partition = this.partitionOf(key);
    const found = { created: times.createdAtMs(partition, ref), modified: times.modifiedAtMs(partition, ref) };
    if (!this.keepsTimes) expect(found.modified).toBe(0);
    if (!this.keepsTimes && policy.name !== 'session') expect(found.created).toBe(0);
    if (this.keepsTimes && isTimed) {
      expect(found).toEqual({ created: createdAtMs, modified: Math.floor(modifiedAtMs / 1000) * 1000 });
    }
    expect(found.created).toBeLessThanOrEqual(this.latestMs);
    expect(found.modified).toBeLessThanOrEqual(this.latestMs);
  }

  private noteTime(): void {
    this.latestMs = Math.max(this.latestMs, this.nowMs);
    this.changeMs = this.nowMs;
  }

  /** Removes all entries, and checks that the engine counts no memory for them. */
  finish(): void {
    for (let partition = 0; partition < this.partitions; partition++) this.clear(partition);
    expect(this.engine.stats()).toMatchObject({ entries: 0, payloadBytes: 0, entryBytes: 0, reclaimableBytes: 0 });
    expect(this.engine.evict(10, this.nowMs, () => {})).toBe(0);
    expectNothingCompressed(this.engine);
  }

  keyAt(ref: number): string {
    this.engine.read(ref, this.view);
    return latin1Text(this.view.buffer, this.view.keyOffset, this.view.keyLength);
  }
}
