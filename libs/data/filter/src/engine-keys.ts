/** Provides a store engine's keys to its filter. */
import { EntryView, type StoreEngine } from '#libs/data/engine';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { KeyVisitor, ShardKeys } from './shard-keys.js';

export class EngineKeys implements ShardKeys {
  private readonly view = new EntryView();

  constructor(private readonly engine: StoreEngine) {}

  count(partition: number): number {
    return this.engine.count(partition);
  }

  scan(partition: number, fromPrefix: number, maxKeys: number, visit: KeyVisitor): number {
    const { engine, view } = this;
    return engine.scan(partition, ALL_DATABASES, fromPrefix, maxKeys, (ref) => {
      engine.readHead(ref, view);
      visit(engine.hashOf(view.database, view.buffer, view.keyOffset, view.keyLength), engine.hashLow);
    });
  }
}
