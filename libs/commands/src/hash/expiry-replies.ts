/** The reply for one field of the commands that read or change field expiries. */
export const FIELD_REPLY = { missing: -2, noExpiry: -1, conditionFailed: 0, changed: 1, deleted: 2 } as const;
