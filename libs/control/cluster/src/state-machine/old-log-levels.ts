/** The feature levels on which the replay of a Raft log depends. A log of any release must give the table that it gave then. */
export const OLD_LOG_LEVELS = {
  /** The level of a table until its first FeatureLevelRaised. */
  formed: 1,
  /** From this level on, the table has the last store id. */
  lastStoreId: 5,
} as const;
