/**
 * Tells an undo which keys have changed since it began to read the history. It reads the turns' records, because only those
 * are changes for certain: a transaction may be undone, and a command may change nothing.
 */
import {
  EVENT_KINDS,
  type EventBatch,
  EventReader,
  isIgnoredByUndo,
  keyOfRecord,
  readKeyedBody,
  type RecordKey,
  removalCauseOf,
  signatureOf,
} from '#libs/data/events';
import { nameOfKey } from '#libs/data/history';

/** Beyond this size of their names, all keys count as changed. */
const MAX_NAME_BYTES = 4 * 1024 * 1024;
const NAME_OVERHEAD_BYTES = 64;

export interface ShardWatch {
  hasChanged(database: number, key: Uint8Array): boolean;
  end(): void;
}

interface Watched {
  readonly storeId: number;
  /** Set instead of collecting names. Undefined stands for all keys. */
  readonly onChange: ((name: string | undefined) => void) | undefined;
  readonly names: Set<string>;
  bytes: number;
}

export class RecentChanges {
  private readonly byPartition = new Map<number, Set<Watched>>();
  private readonly reader = new EventReader();
  /** The records of the current turn have been read up to this offset. */
  private readTo = 0;

  constructor(private readonly events: EventBatch) {}

  /** Covers all changes that the log has not received yet. */
  watch(storeId: number, partition: number, onChange?: Watched['onChange']): ShardWatch {
    const { byPartition } = this;
    const watched: Watched = { storeId, onChange, names: new Set(), bytes: 0 };
    byPartition.set(partition, (byPartition.get(partition) ?? new Set<Watched>()).add(watched));
    this.readTo = 0;
    return {
      hasChanged: (database, key) => {
        this.read();
        return watched.bytes > MAX_NAME_BYTES || watched.names.has(nameOfKey({ database, key }));
      },
      end: () => {
        const others = byPartition.get(partition);
        watched.bytes = Infinity;
        if (others?.delete(watched) === true && others.size === 0) byPartition.delete(partition);
      },
    };
  }

  /** Call this before the batch is reset. */
  endTurn(): void {
    if (this.byPartition.size > 0) this.read();
    this.readTo = 0;
  }

  read(): void {
    const { reader, events } = this;
    const end = events.tentativeAt < 0 ? events.length : events.tentativeAt;
    for (reader.open(events.writer.buffer, this.readTo, end - this.readTo); reader.advance();) {
      const watches = this.byPartition.get(reader.partition);
      if (watches === undefined || this.isIgnored()) continue;
      for (const watched of watches) if (watched.storeId === reader.storeId) this.note(watched);
    }
    this.readTo = end;
  }

  private note(watched: Watched): void {
    const { reader } = this;
    if (reader.kind === EVENT_KINDS.shardCleared) {
      if (watched.onChange !== undefined) return watched.onChange(undefined);
      watched.bytes = Infinity;
    }
    const named = watched.bytes > MAX_NAME_BYTES ? undefined : this.key();
    if (named === undefined) return;
    const { database, keyOffset, keyLength } = named;
    const name = nameOfKey({ database, key: reader.buffer.subarray(keyOffset, keyOffset + keyLength) });
    if (watched.onChange !== undefined) return watched.onChange(name);
    const { size } = watched.names;
    watched.names.add(name);
    if (watched.names.size > size) watched.bytes += NAME_OVERHEAD_BYTES + keyLength;
  }

  private key(): RecordKey | undefined {
    const { reader } = this;
    if (reader.kind !== EVENT_KINDS.deletionMissed) return keyOfRecord(reader);
    const body = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };
    readKeyedBody(reader, body);
    return body;
  }

  private isIgnored(): boolean {
    const { reader } = this;
    if (reader.kind === EVENT_KINDS.entryRemoved && removalCauseOf(reader.detail) !== 'deleted') return true;
    return isIgnoredByUndo(signatureOf(reader));
  }
}
