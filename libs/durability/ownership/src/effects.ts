import type { SealRecord } from './lease-grantor.js';
import type { StopReason } from './promotion.js';

/** An action for the host to perform. Frames may be lost, delayed, duplicated or reordered; other effects may not. */
export type OwnershipEffect =
  | { readonly kind: 'send'; readonly to: string; readonly frame: Uint8Array }
  /**
   * Persist these seals, then pass the same list to `onSealsSaved`. Per partition, later lists supersede earlier ones.
   */
  | { readonly kind: 'save'; readonly seals: readonly SealRecord[] }
  /** This node is now the primary and may execute the partition's operations. */
  | { readonly kind: 'serve'; readonly partition: number; readonly epoch: number }
  /** Execute no new operations of the partition, but finish those begun as primary. A `stop` effect follows. */
  | { readonly kind: 'finish'; readonly partition: number; readonly epoch: number }
  /** This node is no longer primary or candidate, and must not execute the partition's operations. */
  | { readonly kind: 'stop'; readonly partition: number; readonly epoch: number; readonly reason: StopReason };
