/**
 * The protocol that gives each partition at most one primary: owners seal epochs to fence earlier primaries and grant
 * leases, and a candidate recovers the most advanced log before it serves.
 */
export { absentOf, type PartitionAssignment } from './assignment.js';
export { type DeadlineExtension, LEASE_MARGIN, OWNERSHIP_BOUNDS, OWNERSHIP_TIMES } from './bounds.js';
export type { OwnershipEffect } from './effects.js';
export { LeaseGrantor, type GrantVerdict, type SealRecord } from './lease-grantor.js';
export { LeaseHolder } from './lease-holder.js';
export { decodeOwnership } from './message-decoder.js';
export { encodeOwnership } from './message-encoder.js';
export { type OwnershipMessage } from './messages.js';
export { OwnershipNode } from './ownership-node.js';
export { Promotion, type PromotionActions, type StopReason } from './promotion.js';
export { OWNERSHIP_RULES, type OwnershipRules } from './rules.js';
export {
  comparePositions,
  FORGOTTEN,
  NOWHERE,
  type Position,
  type ShardLog,
  type TailTransfer,
  type TailRequest,
} from './shard-log.js';
