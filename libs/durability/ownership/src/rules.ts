import { LEASE_MARGIN } from './bounds.js';

/**
 * The conditions on which the protocol's safety depends, each defined in one place. A node can be built with one of
 * them changed, solely so that simulations can show that their checkers detect the violation.
 */
export interface OwnershipRules {
  /** The number of seals that a candidate needs from this many owners. */
  sealsNeeded(owners: number): number;
  /** A candidate also needs its own seal. Once that is saved, no later incarnation of it begins the same epoch. */
  readonly sealsItself: boolean;
  /** An owner confirms a seal only after its lease to an earlier primary has expired. */
  hasRunOut(promisedUntilMs: number, nowMs: number): boolean;
  /** How long a starting owner must honour a lease that its previous incarnation may have granted. */
  forgottenPromiseMs(leaseMs: number): number;
  /** An owner acknowledges nothing from an epoch below the one that it has sealed. */
  isStale(epoch: number, sealedEpoch: number): boolean;
  /** The time from which the holder counts a lease. */
  promisedFrom(sentAtMs: number, arrivedAtMs: number): number;
  /** How long the holder relies on a lease. */
  reliesOnFor(leaseMs: number): number;
  /** The owners of the last epoch known to have started must also seal, if they differ from the current owners. */
  readonly sealsOutgoing: boolean;
  /** The seal of an owner that lost its records is no evidence of what was committed. */
  readonly doubtsForgotten: boolean;
  /** An epoch that its candidate began before a restart is never begun again. */
  readonly isSpentByRestart: boolean;
  /** A candidate whose log is behind fetches the missing records before it starts. */
  readonly fetchesTail: boolean;
  /** A candidate serves only once a majority has committed its `EpochStarted`. */
  readonly servesOnceStarted: boolean;
}

export const OWNERSHIP_RULES: OwnershipRules = {
  sealsNeeded: (owners) => (owners >>> 1) + 1,
  sealsItself: true,
  hasRunOut: (promisedUntilMs, nowMs) => nowMs >= promisedUntilMs,
  forgottenPromiseMs: (leaseMs) => leaseMs,
  isStale: (epoch, sealedEpoch) => epoch < sealedEpoch,
  promisedFrom: (sentAtMs) => sentAtMs,
  reliesOnFor: (leaseMs) => leaseMs * (1 - LEASE_MARGIN),
  sealsOutgoing: true,
  doubtsForgotten: true,
  isSpentByRestart: true,
  fetchesTail: true,
  servesOnceStarted: true,
};
