/** The roles of cluster members. In this file's lists, a name's index is its protobuf enum number. */
export const MEMBER_ROLES = ['unspecified', 'gateway', 'storage-node', 'coordinator'] as const;
export type MemberRole = Exclude<(typeof MEMBER_ROLES)[number], 'unspecified'>;

/** The states that a member reports for itself. */
export const REPORTED_STATES = ['unspecified', 'starting', 'ready', 'draining'] as const;
export type ReportedState = Exclude<(typeof REPORTED_STATES)[number], 'unspecified'>;

/**
 * The statuses that the coordinator assigns to a member. A `suspect` member is silent but still used, a `left` one
 * stopped on purpose, a `draining` one is transferring its partitions, and a `joining` one is a storage node that owns
 * no partition yet.
 */
export const NODE_STATUSES = ['unspecified', 'up', 'suspect', 'down', 'left', 'draining', 'joining'] as const;
export type NodeStatus = Exclude<(typeof NODE_STATUSES)[number], 'unspecified'>;

/** A member's host and ports. A port is 0 if the member does not listen on it. */
export interface Endpoints {
  readonly host: string;
  readonly respPort: number;
  readonly httpPort: number;
  readonly adminPort: number;
}
