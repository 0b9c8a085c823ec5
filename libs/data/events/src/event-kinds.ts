/**
 * The kinds of event records and their codes. See event-record.ts for the header that all kinds share.
 *
 * | kind | detail | body | meaning |
 * |---|---|---|---|
 * | entrySet | | the engine's entry body | Stores the whole entry. |
 * | entryRemoved | {@link REMOVAL_CAUSES} | database u8, key | Removes the entry. |
 * | entryExpirySet | | database u8, expiry in ms u64 (0 for none), key | Sets or removes the expiry. |
 * | shardCleared | database, or ALL_DATABASES | none | Removes all entries of the database from one shard. |
 * | entryCreated, entryModified | | database u8, time in ms u64, key | Follows the entrySet, which has no timestamps. Outside snapshots, only entryCreated occurs, where the batch's time is not exact enough. |
 * | collectionUnit | {@link FIRST_UNIT} or 0 | an entry body whose value is one part of a large collection | The first unit replaces the entry; later units add to it. |
 * | elementsChanged | | an entry body whose value is a list of element operations; see element-change.ts | Changes or creates a large collection. |
 * | collectionRelinked | | an entry body whose value names another key of the shard; see collection-relink.ts | Replaces the entry with that key's large collection, and removes that key. Format 5. |
 * | entryRangeSet | | an entry body whose value is a range of bytes; see range-change.ts | Overwrites a part of a long string, and may extend it. |
 * | epochStarted | {@link MINORITY_EPOCH} or 0 | epoch u32 and sequence u64 of the previous record | The first record of an epoch. Belongs to a group, not to a store. |
 * | partitionDropped | | none | The node discards the partition in all stores. |
 * | snapshotBegun | replication factor | none, or in format 5 the epoch u32 of the latest raise of a factor | The node discards the group's data, and a snapshot follows. A log that reaches the header's position contains all discarded data. |
 * | snapshotEnded | replication factor | none, or in format 5 a u8 that is 1 if stores were left out | The snapshot is complete up to the header's position. Without this record the node has only part of the group. |
 * | changeNoted | see change-note.ts | see change-note.ts and change-origin.ts | Adds information to the previous event. |
 * | replyKept | | see kept-reply.ts | Keeps the reply of a command or transaction, usually of the one that caused the previous event. Snapshots contain it too. |
 * | transactionAdvanced | the stage | see transaction-record.ts | Changes the shard's state in a two-phase commit. Snapshots contain it too. |
 * | deletionMissed | | database u8, key | A removal, such as DEL or SREM, found no key soon after a flush. Only histories read it. |
 * | flushNoted | | none | A transaction has flushed the shard key by key. It changes no entry. |
 *
 * partitionDropped, snapshotBegun and snapshotEnded are local to a node's log: their group is 0, so they are never replicated.
 * The highest bit of some details is a flag; see awaited-records.ts. So is the next bit; see unwatched-records.ts.
 *
 * To add a kind, add it here. The compiler then reports every table, switch and {@link EventVisitor} that must handle it.
 */
export const EVENT_KINDS = {
  entrySet: 1,
  entryRemoved: 2,
  entryExpirySet: 3,
  shardCleared: 4,
  entryCreated: 5,
  collectionUnit: 6,
  entryModified: 7,
  epochStarted: 8,
  partitionDropped: 9,
  snapshotBegun: 10,
  snapshotEnded: 11,
  changeNoted: 12,
  elementsChanged: 13,
  entryRangeSet: 20,
  replyKept: 21,
  transactionAdvanced: 22,
  collectionRelinked: 23,
  deletionMissed: 24,
  flushNoted: 25,
} as const;

/**
 * The detail of an epochStarted record whose primary took over with too few intact owners to be sure of having every
 * committed record.
 */
export const MINORITY_EPOCH = 1;

/**
 * The kind of a checkpoint's record for an entry whose value is in the node's disk tier. Its body is an entry body whose
 * value is a stub. It is no event and means nothing to another node, so every consumer of events rejects it.
 */
export const STUB_RECORD_KIND = 64;
/** Like {@link STUB_RECORD_KIND}, for an entry body with a compressed value. */
export const COMPRESSED_RECORD_KIND = 65;
/** Its body is the dictionary for the store's later compressed records that name the number in its sequence field. */
export const DICTIONARY_RECORD_KIND = 66;

export type EventKindName = keyof typeof EVENT_KINDS;
export type EventKindCode = (typeof EVENT_KINDS)[EventKindName];

/** Why an entry was removed: the detail of an entryRemoved record. */
export const REMOVAL_CAUSES = { deleted: 1, expired: 2, evicted: 3 } as const;
export type RemovalCauseName = keyof typeof REMOVAL_CAUSES;

/** Returns the cause that the detail of an entryRemoved record names. Any other detail counts as a deletion. */
export function removalCauseOf(detail: number): RemovalCauseName {
  if (detail === REMOVAL_CAUSES.expired) return 'expired';
  return detail === REMOVAL_CAUSES.evicted ? 'evicted' : 'deleted';
}

/** The detail of the collectionUnit record that starts a collection. */
export const FIRST_UNIT = 1;

/** Expands a value for each kind into an array indexed by the kind byte. Codes that this release does not know get `unknown`. */
export function tableByKind<Value>(values: Readonly<Record<EventKindName, Value>>, unknown: Value): readonly Value[] {
  const table = Array.from({ length: 256 }, () => unknown);
  for (const name of Object.keys(EVENT_KINDS) as EventKindName[]) table[EVENT_KINDS[name]] = values[name];
  return table;
}

/**
 * How the log, replication and migration treat a record. They move records without interpreting changes to entries.
 *
 * - `data`: changes one store, and is passed on to the applier.
 * - `note`: belongs to the previous record, and is kept together with it.
 * - The other roles are control records, which change the state of a group or a partition.
 */
export type EventRole = 'data' | 'note' | 'epoch-start' | 'partition-drop' | 'snapshot-begin' | 'snapshot-end';

const ROLES = tableByKind<EventRole>(
  {
    entrySet: 'data',
    entryRemoved: 'data',
    entryExpirySet: 'data',
    shardCleared: 'data',
    entryCreated: 'data',
    collectionUnit: 'data',
    elementsChanged: 'data',
    collectionRelinked: 'data',
    entryRangeSet: 'data',
    entryModified: 'data',
    epochStarted: 'epoch-start',
    partitionDropped: 'partition-drop',
    snapshotBegun: 'snapshot-begin',
    snapshotEnded: 'snapshot-end',
    changeNoted: 'note',
    replyKept: 'note',
    transactionAdvanced: 'data',
    deletionMissed: 'data',
    flushNoted: 'data',
  },
  'data',
);

/** Returns the role of a kind. An unknown kind counts as `data`, so that it reaches the applier, which rejects it. */
export function roleOfKind(kind: number): EventRole {
  return ROLES[kind];
}
