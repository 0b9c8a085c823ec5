import {
  EVENT_CLASSES,
  removalEventName,
  type Request,
  setsExpiry,
  isExpiryFirst,
  type StorageCommand,
  writeEventName,
} from '#libs/commands';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { type EntryHeader, isExtendedType } from '#libs/data/engine';
import {
  type EntryBodyReader,
  type EventBatch,
  EventDecoder,
  EventReader,
  type EventRecord,
  type EventVisitor,
  FIRST_UNIT,
  isRelocationRecord,
  isStagingKey,
  KeyChangeVisitor,
  type KeyedBody,
  type KeyedBodyReader,
  removalCauseOf,
  STAGING_DATABASE,
} from '#libs/data/events';
import { assert, latin1Text } from '#libs/foundation/kernel';
import type { KeyMutation } from '../../keyspace/key-mutation.js';
import type { OperationScope } from '../../keyspace/operation-scope.js';
import type { StoreShards } from '../../stores/store-shards.js';
import type { KeyEventWriter } from './key-event-writer.js';

/** The notification class of each basic value type, by its code. */
const CLASS_OF_TYPE = [
  EVENT_CLASSES.string,
  EVENT_CLASSES.hash,
  EVENT_CLASSES.list,
  EVENT_CLASSES.set,
  EVENT_CLASSES.zset,
  EVENT_CLASSES.stream,
];

function classOf(type: number): number {
  return isExtendedType(type) ? EVENT_CLASSES.module : CLASS_OF_TYPE[type];
}

type KeyLocation = Pick<KeyedBody, 'database' | 'keyOffset' | 'keyLength'>;

/** A command's events are read twice, because Redis reports removals first: RENAME announces the old name before the new one. */
type Pass = 'removals' | 'writes';

/** Defines which keyspace notifications each event kind produces. */
export class EventNotifier extends KeyChangeVisitor implements EventVisitor<void, Pass> {
  /** The keys of the current command that did not exist before it ran. Filled only if the class `new` or `miss` is enabled. */
  readonly absentKeys = new Set<string>();
  private readonly reader = new EventReader();
  private readonly decoder = new EventDecoder<void, Pass>(this);
  private command: StorageCommand | undefined;
  private request: Request | undefined;
  private hasReportedWrite = false;

  constructor(
    private readonly writer: KeyEventWriter,
    private readonly stores: ReadonlyMap<number, StoreShards>,
  ) {
    super();
  }

  /** Writes the notifications for the events from offset `from` on. Without a command, only removals are reported. */
  notify(events: EventBatch, from: number, command?: StorageCommand, request?: Request): void {
    this.command = command;
    this.request = request;
    this.hasReportedWrite = false;
    this.read(events, from, 'removals');
    if (command !== undefined && command.notifications !== 'none') this.read(events, from, 'writes');
  }

  /** Writes the notifications of a mutation that has changed its key. Redis sends `del` after the command's own events. */
  onMutated(
    command: StorageCommand | undefined,
    { store, request, database }: OperationScope,
    mutation: KeyMutation,
  ): void {
    const { writer } = this;
    const { keyIndex, names, classes } = mutation;
    const { buffer, offsets, lengths } = request;
    if (
      database === STAGING_DATABASE &&
      isStagingKey(buffer, { database, keyOffset: offsets[keyIndex], keyLength: lengths[keyIndex] })
    )
      return;
    const space = this.spaceOf(store.definition.id, database);
    const publish = (eventClass: number, name: string): void => {
      if (writer.wants(eventClass)) writer.write(name, space, buffer, offsets[keyIndex], lengths[keyIndex]);
    };
    const typeClass = classOf(mutation.type);
    if (mutation.hasCreatedKey) publish(EVENT_CLASSES.new, 'new');
    // A module's command reports the deletion of its key under its own name, and without `del`.
    const sendsDel = mutation.hasRemovedKey && !isExtendedType(mutation.type);
    // A command whose result is empty only deletes its destination.
    if (!mutation.isReplacing || !sendsDel || mutation.isExpiry) {
      if (!mutation.isNamed && command !== undefined) publish(typeClass, writeEventName(command, request));
      for (let i = 0; i < mutation.nameCount; i++) publish(classes[i] || typeClass, names[i]);
    }
    if (sendsDel) publish(EVENT_CLASSES.generic, 'del');
  }

  /** Returns the part of a channel name after `@`: a database number of `default`, or a store's name with any number but 0. */
  spaceOf(storeId: number, database: number): string {
    const name = this.stores.get(storeId)?.definition.name ?? DEFAULT_STORE_NAME;
    if (name === DEFAULT_STORE_NAME) return String(database);
    return database === 0 ? name : `${name}/${database}`;
  }

  onEntryRemoved(record: EventRecord, body: KeyedBodyReader, pass: Pass): void {
    if (pass !== 'removals') return;
    const cause = removalCauseOf(record.detail);
    if (cause !== 'deleted') this.publish(EVENT_CLASSES[cause], cause, record, body.readKeyed());
    else if (this.command?.notifications !== 'none') {
      this.publish(EVENT_CLASSES.generic, removalEventName(this.command), record, body.readKeyed());
    }
  }

  /** A command that creates a long string records an empty one before the range. */
  onEntryRangeSet(record: EventRecord, body: EntryBodyReader, pass: Pass): void {
    if (!this.hasReportedWrite) this.onEntrySet(record, body, pass);
  }

  onEntrySet(record: EventRecord, body: EntryBodyReader, pass: Pass): void {
    if (pass === 'writes') this.publishWrite(record, body.readEntry());
  }

  onCollectionRelinked(record: EventRecord, body: EntryBodyReader, pass: Pass): void {
    this.onEntrySet(record, body, pass);
  }

  /** A large collection is reported once, at its first unit. */
  onCollectionUnit(record: EventRecord, body: EntryBodyReader, pass: Pass): void {
    if (pass === 'writes' && record.detail === FIRST_UNIT) this.publishWrite(record, body.readEntry());
  }

  onEntryExpirySet(record: EventRecord, body: KeyedBodyReader, pass: Pass): void {
    if (pass !== 'writes') return;
    const keyed = body.readKeyed();
    this.publish(EVENT_CLASSES.generic, keyed.timeMs === 0 ? 'persist' : 'expire', record, keyed);
  }

  /** Only a restore writes this record without a mutation, which names its own notifications; see onMutated. */
  onElementsChanged(record: EventRecord, body: EntryBodyReader, pass: Pass): void {
    if (this.command?.name.startsWith('hc.restore') === true) this.onEntrySet(record, body, pass);
  }

  onShardCleared(): void {
    // Redis sends no keyspace notification for FLUSHDB or FLUSHALL.
  }

  onChangeNoted(): void {
    // A notification carries no previous value, trace id or origin.
  }

  private read(events: EventBatch, from: number, pass: Pass): void {
    const { reader, decoder } = this;
    reader.open(events.writer.buffer, from, events.length - from);
    // Records of group 0 come from a snapshot or are local to this node.
    while (reader.advance()) if (reader.group !== 0 && !isRelocationRecord(reader)) decoder.decode(reader, pass);
  }

  private publishWrite(record: EventRecord, entry: EntryHeader): void {
    const { command, request, absentKeys } = this;
    assert(command !== undefined && request !== undefined, 'writes are reported only for a command');
    this.hasReportedWrite = true;
    const isGeneric = command.group === 'generic' || command.categories.includes('keyspace');
    // As in Redis, the target of RENAME, COPY or RESTORE is new even if it replaces a key.
    const isNew =
      isGeneric ||
      (absentKeys.size > 0 && absentKeys.delete(latin1Text(record.buffer, entry.keyOffset, entry.keyLength)));
    if (isNew) this.publish(EVENT_CLASSES.new, 'new', record, entry);
    const expires = setsExpiry(command, request);
    if (expires && isExpiryFirst(command)) this.publish(EVENT_CLASSES.generic, 'expire', record, entry);
    this.publish(
      isGeneric ? EVENT_CLASSES.generic : classOf(entry.type),
      writeEventName(command, request),
      record,
      entry,
    );
    if (expires && !isExpiryFirst(command)) this.publish(EVENT_CLASSES.generic, 'expire', record, entry);
  }

  private publish(eventClass: number, name: string, record: EventRecord, key: KeyLocation): void {
    const { writer } = this;
    if (!writer.wants(eventClass) || isStagingKey(record.buffer, key)) return;
    writer.write(name, this.spaceOf(record.storeId, key.database), record.buffer, key.keyOffset, key.keyLength);
  }
}
