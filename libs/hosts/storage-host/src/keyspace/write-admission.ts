import { ABSENT, type Request } from '#libs/commands';
import { EntryView } from '#libs/data/engine';
import { BOUNDS, errorText, type ErrorCode } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { AwaitableRoom } from '../memory/awaited-room.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import { keyName } from '../stores/key-name.js';

/** At most what an entry takes besides key and value. */
export const ENTRY_OVERHEAD_BYTES = 64;
/** What new entries take at most beyond that in each partition: a log page and an index page. */
const PARTITION_GRAIN_BYTES = 8 * 1024;

/**
 * Makes room for what an operation is about to store before any of it is: for a large value, whose event takes time to write by
 * itself, and for several entries, of which all are to be stored or none. What is written over counts: only growth needs room.
 * Where there is none it answers the error, or has the operation wait.
 */
export class WriteAdmission {
  /** Whether the operation has changed something: from then on it cannot wait and run again. */
  hasChanged = false;
  /** Whether the operation is to run again once there is room. */
  awaitsRoom = false;
  private readonly entry = new EntryView();
  private store!: StoreShards;
  private request!: Request;
  private database = 0;

  constructor(
    private readonly reply: ReplyWriter,
    private readonly pressured: PressuredWrite,
    private readonly partitionOf: (keyIndex: number) => number,
  ) {}

  /** The operation that follows. */
  aim(store: StoreShards, request: Request, database: number): void {
    this.hasChanged = false;
    this.awaitsRoom = false;
    this.store = store;
    this.request = request;
    this.database = database;
  }

  /** Answers the error where it is. */
  isKeyTooLong(keyIndex: number): boolean {
    if (this.request.lengths[keyIndex] <= BOUNDS.maxKeyBytes) return false;
    this.reply.error(`ERR key exceeds ${BOUNDS.maxKeyBytes} bytes`);
    return true;
  }

  /** For a large value of the request, under the key that an argument names. */
  admitLarge(keyIndex: number, valueLength: number, nowMs: number): boolean {
    const bytes = this.request.lengths[keyIndex] + valueLength + ENTRY_OVERHEAD_BYTES;
    if (this.hasChanged) return true;
    // Said of the whole entry, before anything goes for the part by which it grows.
    if (bytes > this.store.marks.largestEntryBytes) {
      return this.refuse('too large', bytes - ENTRY_OVERHEAD_BYTES, keyIndex);
    }
    if (this.store.hasRoomFor(bytes)) return true;
    const growth = this.growthOf(keyIndex, valueLength);
    const room = growth === 0 ? 'made' : this.pressured.awaited.make(this.store, growth, nowMs);
    // Where nothing can be evicted there may be room all the same.
    return (
      room === 'made' ||
      room === 'none' ||
      this.refuse(room, room === 'too large' ? bytes - ENTRY_OVERHEAD_BYTES : growth, keyIndex)
    );
  }

  /** For pairs of key and value, which are the request's arguments from the first on. */
  admitPairs(nowMs: number, partitionCount: number): boolean {
    const { lengths, count } = this.request;
    const { marks } = this.store;
    let bytes = 0;
    for (let i = 1; i < count; i += 2) {
      if (this.isKeyTooLong(i)) return false;
      const entryBytes = lengths[i] + lengths[i + 1] + ENTRY_OVERHEAD_BYTES;
      if (entryBytes > marks.largestEntryBytes) return this.refuse('too large', entryBytes - ENTRY_OVERHEAD_BYTES, i);
      bytes += entryBytes;
    }
    if (this.store.hasRoomFor(bytes)) return true;
    let [growth, growing] = [0, 0];
    for (let i = 1; i < count; i += 2) {
      const more = this.growthOf(i, lengths[i + 1]);
      growth += more;
      if (more > 0) growing++;
    }
    if (growth === 0) return true;
    const grainBytes = Math.min(growing, partitionCount) * PARTITION_GRAIN_BYTES;
    const room = this.pressured.makeRoomForAll(this.store, growth, grainBytes, nowMs, !this.hasChanged);
    return room === 'made' || this.refuse(room, growth, 1, 'ENTRIES_TOO_LARGE');
  }

  /** Answers why there is no room for a write of `bytes`, or has the operation wait for it; always false. */
  refuse(room: AwaitableRoom, bytes: number, keyIndex: number, tooLarge: ErrorCode = 'ENTRY_TOO_LARGE'): false {
    const { store, request, reply } = this;
    const { definition, statistics } = store;
    if (room === 'later') {
      const { buffer, offsets, lengths } = request;
      const place = [buffer, offsets[keyIndex], lengths[keyIndex]] as const;
      this.pressured.awaited.add(keyName(definition.id, this.database, ...place), store, bytes);
      this.awaitsRoom = true;
    } else if (room === 'busy') {
      reply.error(errorText('NODE_BUSY'));
    } else {
      statistics.refusals++;
      const most = Math.max(0, this.pressured.largestNow(store) - ENTRY_OVERHEAD_BYTES);
      const details = `${bytes} bytes, and store '${definition.name}' takes up to ${most} on this node`;
      const noRoom = store.engine.isFull(this.partitionOf(keyIndex)) ? 'PARTITION_FULL' : 'OUT_OF_MEMORY';
      reply.error(room === 'too large' ? `${errorText(tooLarge)}: ${details}` : errorText(noRoom));
    }
    return false;
  }

  /** As {@link refuse}, where an entry cannot even become longer by an expiry. */
  refuseExpiry(): false {
    this.store.statistics.refusals++;
    this.reply.error(`${errorText('OUT_OF_MEMORY')} What the store keeps for expiries is used up too.`);
    return false;
  }

  private growthOf(keyIndex: number, valueLength: number): number {
    const { store, request, database, entry } = this;
    const { buffer, offsets, lengths } = request;
    const partition = this.partitionOf(keyIndex);
    const ref = store.engine.find(partition, database, buffer, offsets[keyIndex], lengths[keyIndex]);
    if (ref === ABSENT) return lengths[keyIndex] + valueLength + ENTRY_OVERHEAD_BYTES;
    store.engine.read(ref, entry);
    const growth = valueLength - entry.valueLength;
    return growth <= 0 ? 0 : growth + ENTRY_OVERHEAD_BYTES;
  }
}
