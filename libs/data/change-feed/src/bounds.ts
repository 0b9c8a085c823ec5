const KIB = 1024;
const MIB = 1024 * KIB;

/** A longer value is left out of a change, which says so: two of them and a key fit a bus message. */
export const MAX_CHANGE_VALUE_BYTES = 128 * KIB;
/** What a node keeps of its latest changes in memory, committed ones. Earlier ones come from its log. */
export const TAIL_BYTES = 16 * MIB;
/** Changes in one answer of a storage node; one always fits. */
export const ANSWER_BYTES = 384 * KIB;
