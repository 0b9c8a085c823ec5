/** Makes versions of event records, for the stores that keep a history. */
import { EntryHeader, isCollectionRoot, parseEntryBody } from '#libs/data/engine';
import { EVENT_KINDS, EventReader, FIRST_UNIT, type KeyedBody, readKeyedBody, REMOVAL_CAUSES } from '#libs/data/events';
import { entryPrefix, versionKey } from './history-keys.js';
import type { Cleared } from './key-history.js';
import { encodeExpiry, encodeVersion, type VersionCause } from './key-version.js';
import type { Moment } from './moment.js';

export interface HistoryVisitor {
  /** Whether the store keeps a history. */
  keeps(storeId: number): boolean;
  /** Key and value as they are to lie in the ordered store. */
  onVersion(storeId: number, partition: number, moment: Moment, key: Uint8Array, value: Uint8Array): void;
  onCleared(storeId: number, partition: number, cleared: Cleared): void;
  /**
   * What the node had of a partition is void, and what follows does not continue it: of the stores with this replication factor,
   * of all for 0.
   */
  onEnded(partition: number, factor: number): void;
}

export class HistoryExtractor {
  private readonly reader = new EventReader();
  private readonly header = new EntryHeader();
  private readonly body: KeyedBody = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };

  constructor(private readonly visitor: HistoryVisitor) {}

  /** One batch as it was appended to a log. Throws DecodeError. */
  extract(records: Uint8Array, offset: number, length: number, wallMs: number): void {
    const { reader, visitor } = this;
    reader.open(records, offset, length);
    while (reader.advance()) {
      const { kind, group, partition, detail, storeId } = reader;
      if (kind === EVENT_KINDS.partitionDropped) visitor.onEnded(partition, 0);
      else if (kind === EVENT_KINDS.copyBegun) visitor.onEnded(partition, detail);
      // What a copy brings is found in memory when the history of the shard begins anew.
      else if (group > 0 && kind !== EVENT_KINDS.epochStarted && visitor.keeps(storeId)) this.take(wallMs);
    }
  }

  private take(ms: number): void {
    const { reader, header, body } = this;
    const { buffer, bodyOffset, bodyLength, kind, detail, epoch, sequence, storeId, partition } = reader;
    switch (kind) {
      case EVENT_KINDS.entrySet: {
        parseEntryBody(buffer, bodyOffset, bodyLength, header);
        const isKept = !isCollectionRoot(buffer, header);
        return this.emit(ms, header, isKept ? 'set' : 'left-out', (cause) =>
          encodeVersion(cause, epoch, buffer, bodyOffset, isKept ? bodyLength : 0),
        );
      }
      case EVENT_KINDS.collectionUnit:
        if (detail !== FIRST_UNIT) return;
        parseEntryBody(buffer, bodyOffset, bodyLength, header);
        return this.emit(ms, header, 'left-out', (cause) => encodeVersion(cause, epoch, buffer, 0, 0));
      case EVENT_KINDS.entryRemoved:
        readKeyedBody(reader, body);
        return this.emit(ms, body, causeOf(detail), (cause) => encodeVersion(cause, epoch, buffer, 0, 0));
      case EVENT_KINDS.entryExpirySet:
        readKeyedBody(reader, body);
        return this.emit(ms, body, 'expire', () => encodeExpiry(epoch, body.timeMs));
      case EVENT_KINDS.shardCleared:
        return this.visitor.onCleared(storeId, partition, { ms, sequence, database: detail });
      default:
    }
  }

  private emit(
    ms: number,
    { database, keyOffset, keyLength }: Pick<KeyedBody, 'database' | 'keyOffset' | 'keyLength'>,
    cause: VersionCause,
    encode: (cause: VersionCause) => Uint8Array,
  ): void {
    const { storeId, partition, buffer, sequence } = this.reader;
    const moment = { ms, sequence };
    const prefix = entryPrefix(storeId, partition, database, buffer, keyOffset, keyLength);
    this.visitor.onVersion(storeId, partition, moment, versionKey(prefix, moment), encode(cause));
  }
}

function causeOf(detail: number): VersionCause {
  if (detail === REMOVAL_CAUSES.expired) return 'expired';
  return detail === REMOVAL_CAUSES.evicted ? 'evicted' : 'deleted';
}
