/**
 * The values that UNDO WHOLE has read and not yet committed. Any change of a key removes its value, so a key is unchanged
 * if its value is still here. Losing one costs only time, because the gateway stages it again.
 */
import type { DatabaseKey } from '#libs/data/events';
import { type HistoricalEntry, nameOfKey, type PastValue } from '#libs/data/history';
import type { RecentChanges, ShardWatch } from './recent-changes.js';

const KEPT_MS = 120_000;
const OVERHEAD_BYTES = 512;

export interface StagedPlace extends DatabaseKey {
  readonly storeId: number;
  readonly partition: number;
}

export interface StagedValue {
  /** Identifies the command and the partition's epoch. */
  readonly owner: string;
  readonly entry: HistoricalEntry | undefined;
  readonly past: PastValue | undefined;
  readonly bytes: number;
  /** The sequence of the first change that is undone. */
  readonly undone: number;
  readonly isSame: boolean;
  /** The last marker that had been applied when the value was read. */
  readonly forgottenMs: number;
  readonly stagedAtMs: number;
}

interface Shard {
  readonly watch: ShardWatch;
  readonly byName: Map<string, StagedValue>;
}

export class StagedKeys {
  private readonly shards = new Map<string, Shard>();
  /** Oldest first. */
  private readonly all = new Map<StagedValue, readonly [shardId: string, name: string]>();
  private bytes = 0;

  constructor(
    private readonly changes: RecentChanges,
    private readonly maxBytes: number,
  ) {}

  add(place: StagedPlace, value: StagedValue): void {
    const [id, name] = [shardIdOf(place), nameOfKey(place)];
    this.remove(id, name);
    const onChange = (changed: string | undefined): void => {
      for (const each of changed === undefined ? shard.byName.keys() : [changed]) this.remove(id, each);
    };
    const shard: Shard = this.shards.get(id) ?? {
      watch: this.changes.watch(place.storeId, place.partition, onChange),
      byName: new Map(),
    };
    this.shards.set(id, shard);
    shard.byName.set(name, value);
    this.all.set(value, [id, name]);
    this.bytes += OVERHEAD_BYTES + name.length + value.bytes;
    this.trim(value.stagedAtMs);
  }

  get(place: StagedPlace): StagedValue | undefined {
    this.changes.read();
    return this.shards.get(shardIdOf(place))?.byName.get(nameOfKey(place));
  }

  /** Call this periodically. */
  trim(nowMs: number): void {
    for (const [{ stagedAtMs }, place] of this.all) {
      if (this.bytes <= this.maxBytes && nowMs - stagedAtMs < KEPT_MS) return;
      this.remove(...place);
    }
  }

  private remove(id: string, name: string): void {
    const shard = this.shards.get(id);
    const value = shard?.byName.get(name);
    if (shard === undefined || value === undefined) return;
    shard.byName.delete(name);
    this.all.delete(value);
    this.bytes -= OVERHEAD_BYTES + name.length + value.bytes;
    if (shard.byName.size > 0) return;
    shard.watch.end();
    this.shards.delete(id);
  }
}

function shardIdOf({ storeId, partition }: StagedPlace): string {
  return `${storeId}/${partition}`;
}
