import type { Outcome, StorageCommand, StorageContext } from '#libs/commands';
import type { MutationListener } from '../keyspace/collection-writer.js';
import type { StoreShards } from '../stores/store-shards.js';

/** Turns changes of keys into Redis keyspace notifications. */
export interface KeyspaceNotifier extends MutationListener {
  /** Executes the command and collects the notifications that it causes. */
  execute(command: StorageCommand, context: StorageContext, store: StoreShards): Outcome;
  /** Publishes the turn's notifications once its events are durable. Call it before the events are discarded. */
  endTurn(durability: { whenDurable(done: () => void): void }): void;
}
