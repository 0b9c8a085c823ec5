import type { NodeId } from './configuration.js';

export type RefusalReason =
  /** This node is not the leader. `leader` names the leader, if known. */
  | 'not-leader'
  /** A leadership transfer is in progress. */
  | 'transferring'
  /** Too many uncommitted bytes or pending reads; try again. */
  | 'busy'
  | 'too-large'
  /** The leader has not committed an entry of its term yet; try again. */
  | 'not-ready'
  /** The previous membership change is not finished; try again. */
  | 'change-pending'
  /** The request can never succeed. `problem` gives the reason. */
  | 'invalid';

export interface Refusal {
  readonly ok: false;
  readonly reason: RefusalReason;
  readonly leader: NodeId;
  readonly problem?: string;
}

/** An accepted proposal. The entry is either committed with this index and term, or never committed. */
export interface Accepted {
  readonly ok: true;
  readonly index: number;
  readonly term: number;
}

export type Proposal = Accepted | Refusal;
export type Acknowledgement = { readonly ok: true } | Refusal;
