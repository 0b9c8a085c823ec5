import type { Outcome, StorageCommand, StorageContext } from '#libs/commands';
import type { MutationListener } from '../keyspace/collection-writer.js';
import type { HeldNotification } from '../stores/shard-transactions.js';
import type { StoreShards } from '../stores/store-shards.js';

/** Turns changes of keys into Redis keyspace notifications. */
export interface KeyspaceNotifier extends MutationListener {
  /** Executes the command and collects the notifications that it causes. */
  execute(command: StorageCommand, context: StorageContext, store: StoreShards): Outcome;
  /** Reports the events so far, and holds all further notifications until {@link takeHeld}. */
  hold(): void;
  readonly heldCount: number;
  /** Whether a read of a missing key causes a notification. */
  readonly reportsMisses: boolean;
  /** Also skips the events that have not been reported, which may have been undone. */
  takeHeld(): readonly HeldNotification[];
  publish(notifications: readonly HeldNotification[]): void;
  /** Reports nothing about the events so far. */
  skipEvents(): void;
  /** Publishes the turn's notifications once its events are durable. Call it before the events are discarded. */
  endTurn(durability: { whenDurable(done: () => void, onDropped: () => void): void }): void;
}
