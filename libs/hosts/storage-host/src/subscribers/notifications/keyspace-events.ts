/**
 * Redis's keyspace notifications: tells gateways what happens to keys, once that is as durable as this node promises and committed. It reads
 * the turn's events after each command, since only the command says what Redis calls a change. Made while somebody wants notifications;
 * without it commands pay nothing.
 */
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import {
  ABSENT,
  EVENT_CLASSES,
  keyIndexes,
  type Outcome,
  parseEventClasses,
  removalEventName,
  type Request,
  setsExpiry,
  type StorageCommand,
  type StorageContext,
  writeEventName,
} from '#libs/commands';
import { EntryHeader, parseEntryBody } from '#libs/data/engine';
import {
  EVENT_KINDS,
  type EventBatch,
  EventReader,
  FIRST_UNIT,
  type KeyedBody,
  readKeyedBody,
  REMOVAL_CAUSES,
} from '#libs/data/events';
import { latin1Text } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import type { Durability } from '../../persistence/durability.js';
import type { StoreShards } from '../../stores/store-shards.js';
import { KeyEventWriter } from './key-event-writer.js';

/** By the type of the value, as VALUE_TYPES has them. */
const CLASS_OF_TYPE = [
  EVENT_CLASSES.string,
  EVENT_CLASSES.hash,
  EVENT_CLASSES.list,
  EVENT_CLASSES.set,
  EVENT_CLASSES.zset,
  EVENT_CLASSES.stream,
];

/** A key within the event that is being read. */
type KeyPlace = Pick<KeyedBody, 'database' | 'keyOffset' | 'keyLength'>;

export interface KeyspaceEventsParts {
  readonly events: EventBatch;
  readonly bus: Bus;
  readonly subject: string;
  readonly stores: ReadonlyMap<number, StoreShards>;
}

/** `classes`: as Redis's `notify-keyspace-events`. Undefined where they come to nothing. */
export function keyspaceEventsFor(classes: string, parts: KeyspaceEventsParts): KeyspaceEvents | undefined {
  const bits = parseEventClasses(classes) ?? 0;
  const channels = EVENT_CLASSES.keyspace | EVENT_CLASSES.keyevent;
  return (bits & channels) === 0 || (bits & ~channels) === 0 ? undefined : new KeyspaceEvents(bits, parts);
}

export class KeyspaceEvents {
  private readonly writer: KeyEventWriter;
  private readonly reader = new EventReader();
  private readonly header = new EntryHeader();
  private readonly body: KeyedBody = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };
  /** Events of the turn before it have been read. */
  private readTo = 0;
  private keys = new Int32Array(16);
  /** Keys of the command under way that were absent before it, where the class `new` is told. */
  private readonly absent = new Set<string>();

  constructor(
    classes: number,
    private readonly parts: KeyspaceEventsParts,
  ) {
    this.writer = new KeyEventWriter(classes, parts.bus);
  }

  /** Executes the command and notes what it has done. */
  execute(command: StorageCommand, context: StorageContext, store: StoreShards): Outcome {
    const { writer } = this;
    const misses = store.statistics.misses;
    const isWrite = command.flags.includes('write');
    if (isWrite && writer.wants(EVENT_CLASSES.new)) this.noteAbsent(command, context);
    const outcome = command.execute(context);
    if (store.statistics.misses > misses && writer.wants(EVENT_CLASSES.miss)) this.tellMisses(command, context, store);
    this.readEvents(command, context);
    this.absent.clear();
    return outcome;
  }

  /** To be called once the turn's events are on their way to the log, before they are dropped. */
  endTurn(durability: Pick<Durability, 'whenDurable'>): void {
    this.readEvents(undefined, undefined);
    this.readTo = 0;
    const frames = this.writer.take();
    if (frames.length === 0) return;
    const { bus, subject } = this.parts;
    durability.whenDurable(() => {
      for (const frame of frames) bus.publish(subject, frame);
    });
  }

  /** Removals first, as Redis does it: RENAME tells of the old name before the new one. */
  private readEvents(command: StorageCommand | undefined, context: StorageContext | undefined): void {
    const { events } = this.parts;
    const { readTo } = this;
    if (events.length === readTo) return;
    this.readTo = events.length;
    this.readRemovals(readTo, removalEventName(command));
    // Without a command entries only expire or are evicted.
    if (command !== undefined && context !== undefined) this.readWrites(readTo, command, context);
  }

  private readRemovals(from: number, deleted: string): void {
    const { reader, body } = this;
    this.open(from);
    while (reader.advance()) {
      if (reader.kind !== EVENT_KINDS.entryRemoved || reader.group === 0) continue;
      readKeyedBody(reader, body);
      if (reader.detail === REMOVAL_CAUSES.expired) this.tell(EVENT_CLASSES.expired, 'expired', body);
      else if (reader.detail === REMOVAL_CAUSES.evicted) this.tell(EVENT_CLASSES.evicted, 'evicted', body);
      else this.tell(EVENT_CLASSES.generic, deleted, body);
    }
  }

  private readWrites(from: number, command: StorageCommand, context: StorageContext): void {
    const { reader, body, header } = this;
    this.open(from);
    while (reader.advance()) {
      const { kind, detail, group, buffer, bodyOffset, bodyLength } = reader;
      if (group === 0) continue;
      if (kind === EVENT_KINDS.entryExpirySet) {
        readKeyedBody(reader, body);
        this.tell(EVENT_CLASSES.generic, body.timeMs === 0 ? 'persist' : 'expire', body);
      } else if (kind === EVENT_KINDS.entrySet || (kind === EVENT_KINDS.collectionUnit && detail === FIRST_UNIT)) {
        parseEntryBody(buffer, bodyOffset, bodyLength, header);
        this.tellWrite(command, context);
      }
    }
  }

  private tellWrite(command: StorageCommand, { request }: StorageContext): void {
    const { header, reader, absent } = this;
    const isOfValue = command.group !== 'generic';
    // What RENAME and COPY replace counts as gone before.
    const isNew =
      !isOfValue || (absent.size > 0 && absent.delete(latin1Text(reader.buffer, header.keyOffset, header.keyLength)));
    if (isNew) this.tell(EVENT_CLASSES.new, 'new', header);
    this.tell(isOfValue ? CLASS_OF_TYPE[header.type] : EVENT_CLASSES.generic, writeEventName(command), header);
    if (setsExpiry(command, request)) this.tell(EVENT_CLASSES.generic, 'expire', header);
  }

  /** Of the event that is being read. */
  private tell(eventClass: number, name: string, { database, keyOffset, keyLength }: KeyPlace): void {
    const { reader, writer } = this;
    if (!writer.wants(eventClass)) return;
    writer.write(name, this.spaceOf(reader.storeId, database), reader.buffer, keyOffset, keyLength);
  }

  private spaceOf(storeId: number, database: number): string {
    const name = this.parts.stores.get(storeId)?.definition.name ?? DEFAULT_STORE_NAME;
    return name === DEFAULT_STORE_NAME ? String(database) : name;
  }

  private noteAbsent(command: StorageCommand, { keyspace, request, database }: StorageContext): void {
    this.absent.clear();
    const count = this.findKeys(command, request);
    for (let i = 0; i < count; i++) {
      const key = this.keys[i];
      if (keyspace.lookupInDatabase(key, database) !== ABSENT) continue;
      this.absent.add(latin1Text(request.buffer, request.offsets[key], request.lengths[key]));
    }
  }

  /** A command with one key has missed that one, whatever it did then; of several, those are told that are not there. */
  private tellMisses(command: StorageCommand, context: StorageContext, store: StoreShards): void {
    const { keyspace, request, database } = context;
    const { buffer, offsets, lengths } = request;
    const count = this.findKeys(command, request);
    const space = this.spaceOf(store.definition.id, database);
    for (let i = 0; i < count; i++) {
      const key = this.keys[i];
      if (count > 1 && keyspace.lookupInDatabase(key, database) !== ABSENT) continue;
      this.writer.write('keymiss', space, buffer, offsets[key], lengths[key]);
    }
  }

  private findKeys(command: StorageCommand, request: Request): number {
    const count = keyIndexes(command, request, this.keys);
    if (count <= this.keys.length) return count;
    this.keys = new Int32Array(count);
    return keyIndexes(command, request, this.keys);
  }

  private open(from: number): void {
    const { events } = this.parts;
    this.reader.open(events.writer.buffer, from, events.length - from);
  }
}
