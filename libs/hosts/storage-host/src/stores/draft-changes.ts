/**
 * The changes of a draft: its records and notifications in order, and an index of the records by key.
 *
 * A step needs only the keys that it uses in their changed state. For a key that many steps change, a snapshot replaces
 * the earlier records, so the cost of a step does not grow with the draft.
 */
import { endTransactionIn, EventReader, keyOfRecord } from '#libs/data/events';
import { ByteWriter, latin1Text, NO_BYTES } from '#libs/foundation/kernel';
import type { RollbackJournal } from './rollback-journal.js';

/** A keyspace notification that is sent only if its transaction commits. */
export interface HeldNotification {
  readonly name: string;
  readonly space: string;
  readonly key: Uint8Array;
}

/** The amount of changes up to some point. */
export interface ChangeMark {
  readonly recordBytes: number;
  readonly notifications: number;
}

/** Changes that have been undone, in a form from which they can be applied again. */
export interface UndoneChanges {
  readonly records: Uint8Array;
  readonly notifications: readonly HeldNotification[];
}

/** The changes of one key, in all databases. */
export interface KeyChanges {
  /** The key as Latin-1 text. */
  readonly key: string;
  readonly databases: Set<number>;
  /** Restores the key's entries as they were before the records in `ranges`. */
  snapshot: RollbackJournal | undefined;
  /** The start and end offsets of consecutive records. */
  ranges: number[];
  recordCount: number;
}

const NOTHING: ChangeMark = { recordBytes: 0, notifications: 0 };

export class DraftChanges {
  readonly notifications: HeldNotification[] = [];
  records = NO_BYTES;
  /** Most drafts have one step, which needs neither. */
  private writer: ByteWriter | undefined = undefined;
  private byKey: Map<string, KeyChanges> | undefined = undefined;
  /** The records of the last step are indexed only when the next one begins, because it may rewind them. */
  private indexedBytes = 0;
  /** The changes before the last step, and those of that step after each of its commands. */
  private start = NOTHING;
  private marks: readonly ChangeMark[] | undefined = undefined;

  /** In a shared commit: where the records of each command end, with the number of its transaction. */
  private readonly parts: { readonly change: number; readonly end: number }[] = [];

  /** Adds the changes of a step. `marks` has one element per command, or none if the step cannot be rewound. */
  append({ records, notifications }: UndoneChanges, marks: readonly ChangeMark[]): void {
    this.start = { recordBytes: this.records.length, notifications: this.notifications.length };
    this.marks = marks.length === 0 ? undefined : marks;
    this.records = this.records.length === 0 && this.writer === undefined ? records : this.followedBy(records);
    for (const notification of notifications) this.notifications.push(notification);
  }

  private followedBy(records: Uint8Array): Uint8Array {
    if (this.writer === undefined) (this.writer = new ByteWriter()).bytes(this.records);
    this.writer.truncate(this.records.length);
    this.writer.bytes(records);
    return this.writer.written();
  }

  /** States that the records from the previous part's end up to `end` belong to this transaction of a shared commit. */
  addPart(change: number, end: number): void {
    if (end > (this.parts.at(-1)?.end ?? 0)) this.parts.push({ change, end });
  }

  /** Marks the end of each transaction of a shared commit for the feed. Transactions whose records alternate end together. */
  endParts(): void {
    if (this.parts.length < 2) return;
    const lastEnds = new Map(this.parts.map(({ change, end }) => [change, end]));
    let [from, to] = [0, 0];
    for (const { change, end } of this.parts) {
      to = Math.max(to, lastEnds.get(change) as number);
      if (end < to) continue;
      endTransactionIn(this.records, from, to);
      from = to;
    }
  }

  /** Keeps only the first commands of the last step. Returns false if that is not possible. */
  rewind(keptCommands: number): boolean {
    const { start, marks } = this;
    const kept = marks && (keptCommands === 0 ? NOTHING : marks.at(keptCommands - 1));
    if (kept === undefined || start.recordBytes + kept.recordBytes < this.indexedBytes) return false;
    this.marks = marks?.slice(0, keptCommands);
    this.records = this.records.subarray(0, start.recordBytes + kept.recordBytes);
    this.notifications.length = start.notifications + kept.notifications;
    return true;
  }

  /** Returns the changes of those keys that have any, or of all keys. */
  of(keys: readonly Uint8Array[] | 'all'): Iterable<KeyChanges> {
    const byKey = (this.byKey ??= new Map<string, KeyChanges>());
    this.index(byKey);
    if (keys === 'all') return byKey.values();
    const found = new Set<KeyChanges>();
    for (const key of keys) {
      const changes = byKey.get(latin1Text(key, 0, key.length));
      if (changes !== undefined) found.add(changes);
    }
    return found;
  }

  /** Frees the snapshots. The draft cannot take another step. */
  release(): void {
    if (this.byKey !== undefined) for (const { snapshot } of this.byKey.values()) snapshot?.clear();
  }

  /** A record without a key, such as a note, changes no entry. */
  private index(byKey: Map<string, KeyChanges>): void {
    const { records: buffer } = this;
    const { length } = buffer;
    if (this.indexedBytes === length) return;
    const reader = new EventReader();
    for (reader.open(buffer, this.indexedBytes, length - this.indexedBytes); reader.advance();) {
      const named = keyOfRecord(reader);
      if (named === undefined) continue;
      const changes = changesOf(byKey, latin1Text(buffer, named.keyOffset, named.keyLength));
      const { ranges } = changes;
      const end = reader.recordOffset + reader.recordLength;
      if (ranges.at(-1) === reader.recordOffset) ranges[ranges.length - 1] = end;
      else ranges.push(reader.recordOffset, end);
      changes.databases.add(named.database);
      changes.recordCount++;
    }
    this.indexedBytes = length;
  }
}

function changesOf(byKey: Map<string, KeyChanges>, key: string): KeyChanges {
  const changes = byKey.get(key) ?? { key, databases: new Set(), snapshot: undefined, ranges: [], recordCount: 0 };
  byKey.set(key, changes);
  return changes;
}
