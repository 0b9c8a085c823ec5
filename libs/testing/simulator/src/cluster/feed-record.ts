/**
 * What has become of a store's entries, by the events of all storage nodes: the truth that followers of its changes are judged by. An event
 * counts where it is in line with the last one of its partition; what another epoch did not go on behind is no part of the history.
 */
import { DEFAULT_STORE_ID } from '#libs/control/cluster';
import { EVENT_KINDS, EventReader, FIRST_UNIT, readEpochStarted, tableByKind } from '#libs/data/events';

export interface EventPlace {
  readonly epoch: number;
  readonly sequence: number;
}

export interface RecordedChange extends EventPlace {
  /** So many changes had been recorded before it. */
  readonly earlier: number;
}

interface Epoch {
  /** Of the record before it. */
  before: EventPlace;
  /** The store's. */
  readonly changes: RecordedChange[];
}

/** The kinds that a feed must report. Kept separate from the feed's own code, which it checks. */
const IS_CHANGE = tableByKind(
  {
    entrySet: true,
    entryRemoved: true,
    entryExpirySet: true,
    elementsChanged: true,
    entryRangeSet: true,
    shardCleared: true,
    entryCreated: false,
    collectionUnit: false,
    entryModified: false,
    epochStarted: false,
    partitionDropped: false,
    snapshotBegun: false,
    snapshotEnded: false,
    changeNoted: false,
    replyKept: false,
    transactionAdvanced: false,
  },
  false,
);

function isChange({ kind, detail }: EventReader): boolean {
  return IS_CHANGE[kind] || (kind === EVENT_KINDS.collectionUnit && detail === FIRST_UNIT);
}

export class FeedRecord {
  /** Changes of all partitions. */
  count = 0;
  private readonly events = new EventReader();
  /** By partition, then by epoch. */
  private readonly partitions = new Map<number, Map<number, Epoch>>();

  /** `isKept`: what a node did is known after its process has ended, so that the next owner goes on from there. */
  constructor(
    private readonly factor: number,
    private readonly isKept: boolean,
  ) {}

  /** The events of a storage node's turn. */
  add(records: Uint8Array, length: number): void {
    const { events } = this;
    events.open(records, 0, length);
    while (events.advance()) {
      if (events.group !== this.factor) continue;
      const epoch = this.epochOf(events.partition, events.epoch);
      if (events.kind === EVENT_KINDS.epochStarted) epoch.before = readEpochStarted(events);
      else if (events.storeId === DEFAULT_STORE_ID && isChange(events)) {
        // What a copy brings has happened before.
        const { sequence } = events;
        if (sequence <= (epoch.changes.at(-1)?.sequence ?? 0)) continue;
        epoch.changes.push({ epoch: events.epoch, sequence, earlier: this.count++ });
      }
    }
  }

  /** The changes that lead to this record, in order; where nodes keep nothing, those that the present owner has made. */
  historyOf(partition: number, last: EventPlace): readonly RecordedChange[] {
    const history: RecordedChange[] = [];
    for (let end = last; end.epoch > 0;) {
      const { sequence: until } = end;
      const { before, changes } = this.epochOf(partition, end.epoch);
      history.unshift(...changes.filter(({ sequence }) => sequence <= until));
      const isHandedOver = this.isKept && before.epoch === 0 && before.sequence > 0;
      end = isHandedOver ? this.handedOver(partition, end.epoch, before) : before;
    }
    return history;
  }

  /** A sole owner hands a partition over with the number of its last record, and without the epoch, which is the latest before. */
  private handedOver(partition: number, epoch: number, { sequence }: EventPlace): EventPlace {
    const earlier = [...(this.partitions.get(partition)?.keys() ?? [])].filter((each) => each < epoch);
    return { epoch: Math.max(0, ...earlier), sequence };
  }

  private epochOf(partition: number, epoch: number): Epoch {
    let epochs = this.partitions.get(partition);
    if (epochs === undefined) this.partitions.set(partition, (epochs = new Map()));
    let found = epochs.get(epoch);
    if (found === undefined) epochs.set(epoch, (found = { before: { epoch: 0, sequence: 0 }, changes: [] }));
    return found;
  }
}
