/**
 * What a stretch of a group's log has changed, by key. It is given whole records in the order of the log, with the times of their
 * batches.
 */
import { checkEntryValue, EntryHeader, parseEntryBody, VALUE_TYPE } from '#libs/data/engine';
import {
  EVENT_KINDS,
  EventReader,
  isAwaited,
  type KeyedBody,
  type Moment,
  readChangeNote,
  readChangeOrigin,
  readKeyedBody,
  REMOVAL_CAUSES,
} from '#libs/data/events';
import { ALL_DATABASES, latin1Text } from '#libs/foundation/kernel';
import { parseInt64 } from '#libs/protocol/resp';
import { KeyChange, type KeyName } from './key-change.js';

const NO_BODY = new Uint8Array(0);

/** Reads records; what they mean for a side is said by {@link TheirChanges} and {@link OurChanges}. */
abstract class KeyChanges {
  readonly byName = new Map<string, KeyChange>();
  protected readonly reader = new EventReader();
  private readonly header = new EntryHeader();
  private readonly keyed: KeyedBody = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };
  /** The change that notes add to, as long as nothing but notes comes. */
  private noted: KeyChange | undefined;
  /** It is an EntrySet, and what the entry was before is still to be told. */
  private isCounting = false;
  private number: bigint | undefined;

  /** Throws DecodeError. */
  add(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    const { reader } = this;
    reader.open(records, offset, length);
    while (reader.advance()) {
      if (reader.kind === EVENT_KINDS.changeNoted) this.takeNote();
      else {
        this.end();
        this.take({ wallMs, logical, epoch: reader.epoch, sequence: reader.sequence });
      }
    }
  }

  /** To be called where no record follows. */
  end(): void {
    if (this.isCounting) this.noted?.count(undefined, undefined);
    this.isCounting = false;
    this.noted = undefined;
  }

  /** The change that the reader's record belongs to; undefined where the record does not count. */
  protected abstract changeOf(name: string, at: Moment, keyOffset: number, keyLength: number): KeyChange | undefined;

  /** All entries of a database are gone, or of the store. */
  protected abstract clear(at: Moment): void;

  /** Whether the change's value is needed. */
  protected abstract readonly keepsValues: boolean;

  protected take(at: Moment): void {
    switch (this.reader.kind) {
      case EVENT_KINDS.entrySet:
        return this.set(at);
      case EVENT_KINDS.entryRemoved:
      case EVENT_KINDS.entryExpirySet:
        return this.takeKeyed(at);
      case EVENT_KINDS.shardCleared:
        return this.clear(at);
      default:
    }
  }

  private set(at: Moment): void {
    const { header } = this;
    const { buffer, bodyOffset, bodyLength } = this.reader;
    parseEntryBody(buffer, bodyOffset, bodyLength, header);
    if (this.keepsValues) checkEntryValue(buffer, bodyOffset, bodyLength);
    const { database, keyOffset, keyLength, type, valueOffset, valueLength } = header;
    const change = this.changeOf(this.nameOf(database, keyOffset, keyLength), at, keyOffset, keyLength);
    change?.set(at, this.keepsValues ? buffer.slice(bodyOffset, bodyOffset + bodyLength) : NO_BODY);
    this.noted = change;
    this.isCounting = true;
    this.number = type === VALUE_TYPE.STRING ? parseInt64(buffer, valueOffset, valueLength) : undefined;
  }

  private takeKeyed(at: Moment): void {
    const { reader, keyed } = this;
    readKeyedBody(reader, keyed);
    const { database, keyOffset, keyLength, timeMs } = keyed;
    const change = this.changeOf(this.nameOf(database, keyOffset, keyLength), at, keyOffset, keyLength);
    if (hasLapsed(reader)) change?.lapse(at);
    else if (reader.kind === EVENT_KINDS.entryRemoved) change?.remove(at);
    else change?.setExpiry(at, timeMs);
    this.noted = change;
  }

  private takeNote(): void {
    const { reader, noted } = this;
    if (noted === undefined) return;
    const origin = readChangeOrigin(reader);
    if (origin !== undefined) return noted.repeats(origin);
    if (!this.isCounting) return;
    this.isCounting = false;
    const { hasValue, isLeftOut, valueOffset, valueLength } = readChangeNote(reader);
    const wasAbsent = !hasValue && !isLeftOut;
    noted.count(wasAbsent ? 0n : numberAt(reader.buffer, valueOffset, valueLength, hasValue), this.number);
  }

  private nameOf(database: number, keyOffset: number, keyLength: number): string {
    const { storeId, buffer } = this.reader;
    return `${storeId}/${database}/${latin1Text(buffer, keyOffset, keyLength)}`;
  }
}

/** What a node has done that led the group, and that its present primary knows nothing of. */
export class TheirChanges extends KeyChanges {
  /** Records that nobody was told of: their operations asked for more copies than they got. */
  unacknowledged = 0;
  protected readonly keepsValues = true;

  /** `ours`: what of the keys' changes is here already, since another node has brought it. */
  constructor(private readonly ours?: OurChanges) {
    super();
  }

  protected override take(at: Moment): void {
    if (isAwaited(this.reader)) this.unacknowledged++;
    else super.take(at);
  }

  protected changeOf(name: string, at: Moment, keyOffset: number, keyLength: number): KeyChange | undefined {
    const { byName, reader, ours } = this;
    if ((ours?.byName.get(name)?.contains.get(at.epoch) ?? 0) >= at.sequence) return undefined;
    const known = byName.get(name);
    if (known !== undefined) return known;
    // That says nothing of what clients want, unless they had changed it there.
    if (hasLapsed(reader)) return undefined;
    const { storeId, partition, buffer } = reader;
    const database = Number(name.split('/', 2)[1]);
    const key = buffer.slice(keyOffset, keyOffset + keyLength);
    const change = new KeyChange({ storeId, partition, database, key }, at);
    byName.set(name, change);
    return change;
  }

  /** Of the keys that were changed before it. What else there was is not known here, and stays. */
  protected clear(at: Moment): void {
    for (const change of this.byName.values()) if (isCleared(this.reader, change.name)) change.remove(at);
  }
}

/** What the present primary has done since, to keys that another node has changed too. */
export class OurChanges extends KeyChanges {
  protected readonly keepsValues = false;

  constructor(private readonly wanted: ReadonlyMap<string, { readonly name: KeyName }>) {
    super();
  }

  protected changeOf(name: string, at: Moment): KeyChange | undefined {
    const { byName } = this;
    const known = byName.get(name);
    const wanted = this.wanted.get(name);
    if (known !== undefined || wanted === undefined || hasLapsed(this.reader)) return known;
    const change = new KeyChange(wanted.name, at);
    byName.set(name, change);
    return change;
  }

  protected clear(at: Moment): void {
    for (const [name, wanted] of this.wanted) {
      if (isCleared(this.reader, wanted.name)) this.changeOf(name, at)?.remove(at);
    }
  }
}

/** Whether a node has evicted the entry, or let it expire. */
function hasLapsed({ kind, detail }: EventReader): boolean {
  return kind === EVENT_KINDS.entryRemoved && detail !== REMOVAL_CAUSES.deleted;
}

function isCleared({ storeId, detail }: EventReader, name: KeyName): boolean {
  return name.storeId === storeId && (detail === ALL_DATABASES || detail === name.database);
}

function numberAt(buffer: Uint8Array, offset: number, length: number, isThere: boolean): bigint | undefined {
  return isThere ? parseInt64(buffer, offset, length) : undefined;
}
