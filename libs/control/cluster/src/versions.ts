import type { MemberRole } from './table/member.js';

/**
 * Versions of the control plane's messages. A format version says how a message is to be read: it is raised only by a change that
 * an older reader would misunderstand (protobuf's added fields are none), and this release reads its own and the one before.
 */
export const FORMAT_VERSION = 1;
export const OLDEST_FORMAT_VERSION = 1;

/**
 * What members write for one another only once all of them read it, each with the cluster's feature level from which on that is so.
 * Whoever adds such a thing adds a row, with the next level where the last one has been released.
 */
export const FEATURES = {
  /** The mark of a flush whose reply waits for copies: event records of format 3. */
  flushMarks: 2,
  /** LeaderElected in the coordinators' log: commands of format 2. */
  leaderEvents: 2,
  /** Users that are changed at run time: UserChanged and UserRemoved in the coordinators' log. */
  users: 2,
  /** Snapshots of the coordinators that name their format. */
  snapshotHeads: 2,
  /** Compressed frames; beyond that each process says whether it reads them, see {@link ZSTD}. */
  compressedFrames: 2,
  /** Changes of stores with copies as those who lead a partition tell them: answers of format 2. */
  committedChanges: 2,
  /** Histories of entries that move along with their partitions: another kind of MOVE frame. */
  movedHistories: 2,
  /** Owners ask each other for histories of entries: PAST_ASKED. */
  lentHistories: 2,
  /** Owners whose log was damaged say so when they seal. */
  forgottenLogs: 2,
} as const;
export type Feature = keyof typeof FEATURES;

/**
 * The highest level that this release knows. The cluster's own is in its table: the highest that all members know. Coordinators agree
 * on it, and it never falls.
 */
export const FEATURE_LEVEL = Math.max(...Object.values(FEATURES));
/** Of clusters that releases have formed which agreed on none. */
export const FIRST_FEATURE_LEVEL = 1;

export function isUsed(feature: Feature, level: number): boolean {
  return level >= FEATURES[feature];
}

/** Answers pings, and pings others for those who ask. */
export const PROBES = 'probes';
/** Works with several owners of a partition. Where a member does not, every replication factor is 1 (`replication.ts`). */
export const REPLICATION = 'replication';
/** Reads frames that were compressed by zstd. Told by processes whose Node has it, beside {@link CAPABILITIES}. */
export const ZSTD = 'zstd';

/** What members of this release can do beyond their feature level, as heartbeats tell it. */
export const CAPABILITIES: Readonly<Record<MemberRole, readonly string[]>> = {
  gateway: [PROBES, REPLICATION],
  coordinator: [PROBES, REPLICATION],
  'storage-node': [PROBES, REPLICATION],
};
