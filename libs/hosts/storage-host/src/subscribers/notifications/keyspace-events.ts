/**
 * Redis keyspace notifications. They are sent to the gateways once the change is durable and committed. The turn's events are read
 * after each command, because the name of a notification depends on the command. The object exists only while notifications are
 * enabled, so commands pay nothing otherwise.
 */
import {
  ABSENT,
  EVENT_CLASSES,
  KeyIndexes,
  type Outcome,
  parseEventClasses,
  type Request,
  type StorageCommand,
  type StorageContext,
} from '#libs/commands';
import { type EventBatch } from '#libs/data/events';
import { latin1Text } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import type { DeliveryWatch } from '#libs/hosts/cluster-member';
import type { KeyMutation } from '../../keyspace/key-mutation.js';
import type { OperationScope } from '../../keyspace/operation-scope.js';
import type { HeldNotification } from '../../stores/shard-transactions.js';
import type { StoreShards } from '../../stores/store-shards.js';
import { EventNotifier } from './event-notifier.js';
import { KeyEventWriter } from './key-event-writer.js';

export interface KeyspaceEventsParts {
  readonly events: EventBatch;
  readonly bus: Bus;
  readonly subject: string;
  readonly watch: DeliveryWatch;
  readonly stores: ReadonlyMap<number, StoreShards>;
}

/** `classes` has the syntax of Redis's `notify-keyspace-events`. Returns undefined if it enables no notification. */
export function keyspaceEventsFor(classes: string, parts: KeyspaceEventsParts): KeyspaceEvents | undefined {
  const bits = parseEventClasses(classes) ?? 0;
  const channels = EVENT_CLASSES.keyspace | EVENT_CLASSES.keyevent;
  return (bits & channels) === 0 || (bits & ~channels) === 0 ? undefined : new KeyspaceEvents(bits, parts);
}

export class KeyspaceEvents {
  private readonly writer: KeyEventWriter;
  private readonly notifier: EventNotifier;
  /** The offset up to which the turn's events have been read. */
  private readTo = 0;
  /** The command that is running, if any, and the store's misses up to which it has been reported. */
  private command: StorageCommand | undefined;
  private context: StorageContext | undefined;
  private misses = 0;
  private readonly keys = new KeyIndexes();

  constructor(
    classes: number,
    private readonly parts: KeyspaceEventsParts,
  ) {
    this.writer = new KeyEventWriter(classes, parts.bus);
    this.notifier = new EventNotifier(this.writer, parts.stores);
  }

  get reportsMisses(): boolean {
    return this.writer.wants(EVENT_CLASSES.miss);
  }

  /** Executes the command and collects its notifications. */
  execute(command: StorageCommand, context: StorageContext, store: StoreShards): Outcome {
    const { writer } = this;
    this.command = command;
    this.context = context;
    this.misses = store.statistics.misses;
    try {
      if (command.flags.includes('write') && (writer.wants(EVENT_CLASSES.new) || writer.wants(EVENT_CLASSES.miss)))
        this.noteAbsent(command, context);
      const outcome = command.execute(context);
      this.report(store);
      return outcome;
    } finally {
      this.notifier.absentKeys.clear();
      this.command = undefined;
    }
  }

  /** Reports what precedes a mutation, such as missing source keys and the evictions that it caused. */
  beforeMutation({ store }: OperationScope): void {
    this.report(store);
  }

  /** Reports the mutation under its own names, in place of its events. */
  afterMutation(scope: OperationScope, mutation: KeyMutation): void {
    this.readTo = this.parts.events.length;
    this.notifier.onMutated(this.command, scope, mutation);
  }

  hold(): void {
    this.readEvents();
    this.writer.held = [];
  }

  get heldCount(): number {
    return this.writer.held?.length ?? 0;
  }

  takeHeld(): readonly HeldNotification[] {
    const { held = [] } = this.writer;
    this.writer.held = undefined;
    this.skipEvents();
    return held;
  }

  publish(notifications: readonly HeldNotification[]): void {
    for (const { name, space, key } of notifications) this.writer.write(name, space, key, 0, key.length);
  }

  skipEvents(): void {
    this.readTo = this.parts.events.length;
  }

  /** Call after the turn's events have been passed to the log and before the batch is reset. */
  endTurn(durability: { whenDurable(done: () => void, onDropped: () => void): void }): void {
    this.readEvents();
    this.readTo = 0;
    const frames = this.writer.take();
    if (frames.length === 0) return;
    const { bus, subject, watch } = this.parts;
    durability.whenDurable(() => {
      watch.onSent();
      for (const frame of frames) if (!bus.publish(subject, frame)) watch.onLost();
    }, this.onDropped);
  }

  private readonly onDropped = (): void => this.parts.watch.onLost();

  /** Reports the misses and events since the last call. */
  private report(store: StoreShards): void {
    const { command, context } = this;
    if (command === undefined || context === undefined) return this.readEvents();
    const hasMissed = store.statistics.misses > this.misses;
    this.misses = store.statistics.misses;
    if (hasMissed && this.writer.wants(EVENT_CLASSES.miss)) this.publishMisses(command, context, store);
    this.readEvents(command, context.request);
  }

  private readEvents(command?: StorageCommand, request?: Request): void {
    const { events } = this.parts;
    const { readTo } = this;
    if (events.length === readTo) return;
    this.readTo = events.length;
    this.notifier.notify(events, readTo, command, request);
  }

  private noteAbsent(command: StorageCommand, { keyspace, request, database }: StorageContext): void {
    this.notifier.absentKeys.clear();
    const count = this.keys.find(command, request);
    for (let i = 0; i < count; i++) {
      const key = this.keys.at(i);
      if (keyspace.lookupInDatabase(key, database) !== ABSENT) continue;
      this.notifier.absentKeys.add(latin1Text(request.buffer, request.offsets[key], request.lengths[key]));
    }
  }

  /** A single key is reported even if the command then created it. Of several keys, only the absent ones are reported. */
  private publishMisses(command: StorageCommand, context: StorageContext, store: StoreShards): void {
    const { keyspace, request, database } = context;
    const { buffer, offsets, lengths } = request;
    const count = this.keys.find(command, request);
    const space = this.notifier.spaceOf(store.definition.id, database);
    // A command that stores its result in its first key does not read that key.
    const first = command.keyAccess.length > 1 && !command.keyAccess[0].includes('access') ? 1 : 0;
    const destination = command.keys.destination?.indexIn(request);
    for (let i = first; i < count; i++) {
      const key = this.keys.at(i);
      if (key === destination) continue;
      const isPresent = count > 1 && keyspace.lookupInDatabase(key, database) !== ABSENT;
      // The first key may have been read and then created, like the destination of PFMERGE.
      if (isPresent && !(i === 0 && this.notifier.absentKeys.has(latin1Text(buffer, offsets[key], lengths[key]))))
        continue;
      this.writer.write('keymiss', space, buffer, offsets[key], lengths[key]);
    }
  }
}
