/**
 * Primary-replica replication of event records: both ends of a link, its wire format, catch-up from the backlog, the
 * WAL or a snapshot, and commit tracking for replies that wait for replicas.
 */
export {
  type Acknowledgement,
  decodeAcknowledgement,
  encodeAcknowledgement,
  type Refusal,
  REFUSAL_REASONS,
  type RefusalReason,
} from './acknowledgement.js';
export { Backlog } from './backlog.js';
export { REPLICATION_BOUNDS } from './bounds.js';
export { CommitTracker } from './commit-tracker.js';
export { GroupLists } from './group-lists.js';
export { GroupPositions } from './group-positions.js';
export { factorOf, groupOf, GROUPS_PER_PARTITION, NO_GROUP, partitionOf } from './group.js';
export {
  type CatchUpBudget,
  type LoggedStart,
  type PrimaryHost,
  type PrimaryOwnership,
  type TailOutcome,
  type TailRead,
  type TailStart,
  type TailVisitor,
} from './primary-side.js';
export { endOfFitting } from './record-cut.js';
export { RecordRuns } from './record-runs.js';
export { ReplicaIntake } from './replica-intake.js';
export type { ReplicaHost, ReplicaOwnership } from './replica-side.js';
export { REPLICATE_KINDS } from './replicate-format.js';
export { ReplicateReader } from './replicate-reader.js';
export { ReplicationLink } from './replication-link.js';
export { decodeSyncFrame, encodeSyncFrame, type GroupRecord } from './sync-frames.js';
export { WAIT_LEVELS, WaitList, type WaitListener } from './wait-list.js';
export {
  addFigures,
  decodeRepairAsked,
  decodeRepairReport,
  encodeRepairAsked,
  encodeRepairReport,
  noFigures,
  type RepairAsked,
  type RepairFigures,
  type RepairReport,
} from './repair-report.js';
export { restAfterChunkMs } from './copy-pace.js';
