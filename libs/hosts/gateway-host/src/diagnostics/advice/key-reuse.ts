/** Remembers the keys of recent samples, to recognize the transactions that use a queue or a small set of keys. */
import type { CommandRow } from '#libs/commands';
import { crc32 } from '#libs/foundation/kernel';
import { headOf, parentOf, withoutIds } from './key-names.js';

/** The commands with which a queue's consumers take their work. A capped log or a sliding window is only trimmed. */
export const POP = /^(?:b?[lrz]m?pop|b?lmove|xread|xack)/i;
/** A script of BullMQ uses its queue's key `meta`, and at least three of these. */
const BULLMQ_KEYS = ['id', 'events', 'wait', 'paused', 'active', 'delayed', 'prioritized', 'marker'];
const MIN_BULLMQ_KEYS = 3;
/** A queue's key is the same one from this many samples on. */
const SAME_QUEUE_SAMPLES = 4;
/** Per generation. A key is remembered for two. */
const MAX_USED_KEYS = 8_192;
const MAX_CONSUMED_KEYS = 1_024;

export interface KeyUse {
  readonly key: Uint8Array;
  readonly command?: Pick<CommandRow, 'name'> | undefined;
}

export interface Reuse {
  /** The names of the keys are those of a known program's queue. It counts for the next two fields without a consumer. */
  readonly hasKnownQueue: boolean;
  /** No recent transaction has used that queue. */
  readonly isFirstUse: boolean;
  /** The transaction has used a key from which a client takes work. */
  readonly hasQueue: boolean;
  /** Several earlier transactions have used that key too. */
  readonly hasSameQueue: boolean;
  /** Earlier transactions have used all of its keys. */
  readonly hasSameKeys: boolean;
}

/** Counts by checksum. A key that two generations have not counted is forgotten. */
class RecentCounts {
  private current = new Map<number, number>();
  private previous = new Map<number, number>();

  constructor(private readonly maxKeys: number) {}

  get ids(): number[] {
    return [...this.previous.keys(), ...this.current.keys()];
  }

  of(id: number): number {
    return this.current.get(id) ?? this.previous.get(id) ?? 0;
  }

  add(id: number): void {
    this.current.set(id, this.of(id) + 1);
    if (this.current.size >= this.maxKeys) this.rotate();
  }

  rotate(): void {
    [this.previous, this.current] = [this.current, new Map()];
  }
}

export class KeyReuse {
  /** The keys that the clients of all gateways consume, as of the last collection of samples. */
  consumedAnywhere: ReadonlySet<number> = new Set();
  private readonly used = new RecentCounts(MAX_USED_KEYS);
  private readonly consumed = new RecentCounts(MAX_CONSUMED_KEYS);

  get consumedHere(): number[] {
    return this.consumed.ids;
  }

  noteConsumed(storeId: number, key: Uint8Array): void {
    this.consumed.add(idOf(storeId, key));
  }

  /** Records a transaction across partitions. */
  add(storeId: number, uses: readonly KeyUse[]): Reuse {
    const { used, consumed } = this;
    // A plain ZREM usually maintains an index. In a transaction, it is how a worker claims or acknowledges a job.
    for (const { key, command } of uses)
      if (command !== undefined && (command.name === 'zrem' || POP.test(command.name))) this.noteConsumed(storeId, key);
    const keys = new Map(uses.map(({ key }) => [idOf(storeId, key), headOf(key)]));
    // If all keys have ids, they belong to one of many users, as in a session or a feed.
    const named = [...keys].flatMap(([id, name]) => (withoutIds(name) === name ? [id] : []));
    const hasSameKeys = named.length > 0 && [...keys.keys()].every((id) => used.of(id) > 0);
    const names = [...keys.values()];
    const known = named.find((id) => isKnownQueue(keys.get(id) as string, names));
    const hasKnownQueue = known !== undefined;
    const isFirstUse = hasKnownQueue && used.of(known) === 0;
    if (named.length > 0) for (const id of keys.keys()) used.add(id);
    const queues = named.filter((id) => consumed.of(id) > 0 || this.consumedAnywhere.has(id));
    const hasSameQueue = hasKnownQueue || queues.some((id) => used.of(id) >= SAME_QUEUE_SAMPLES);
    return { hasKnownQueue, isFirstUse, hasQueue: hasKnownQueue || queues.length > 0, hasSameQueue, hasSameKeys };
  }

  /** Returns whether several transactions have used a key. */
  isReused(storeId: number, key: Uint8Array): boolean {
    return this.used.of(idOf(storeId, key)) >= SAME_QUEUE_SAMPLES;
  }

  rotate(): void {
    this.used.rotate();
    this.consumed.rotate();
  }
}

/** Recognizes BullMQ with any prefix, Sidekiq, RQ and arq. `names` are all keys of the transaction. */
function isKnownQueue(name: string, names: readonly string[]): boolean {
  if (name.endsWith(':meta'))
    return BULLMQ_KEYS.filter((each) => names.includes(parentOf(name) + each)).length >= MIN_BULLMQ_KEYS;
  if (name.startsWith('queue:')) return names.includes('queues');
  return name.startsWith('rq:queue:') || name === 'arq:queue';
}

/** A collision only makes one key look familiar. */
function idOf(storeId: number, key: Uint8Array): number {
  return crc32(key, 0, key.length, storeId) >>> 0;
}
