const KIB = 1024;
const MIB = 1024 * KIB;

/** Longer values and lists of operations are omitted from a change, which is flagged. Two values and a key must fit in one bus message. */
export const MAX_CHANGE_VALUE_BYTES = 128 * KIB;
/** The memory in which a node keeps its latest committed changes. Older changes are read from its log. */
export const TAIL_BYTES = 16 * MIB;
/** The target size of the changes in one response of a storage node. A response always has space for one change. */
export const ANSWER_BYTES = 384 * KIB;
/** A replay feed omits a longer value or list of operations. A full response, a key and this must fit in one bus message. */
export const MAX_REPLAY_BYTES = 384 * KIB;
