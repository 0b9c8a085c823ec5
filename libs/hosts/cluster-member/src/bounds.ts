/** Limits on the work that a member does for other members. */
export const CLUSTER_MEMBER_BOUNDS = {
  /** The limit on concurrent indirect probes. Further requests are dropped without a reply. */
  maxProbes: 16,
} as const;
