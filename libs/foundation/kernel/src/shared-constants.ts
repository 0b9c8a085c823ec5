/** Constants that several libs must agree on. Stored data, wire formats or replies depend on each value. */

/** The number of databases in a store without the setting `databases`. Their numbers fit into four bits. */
export const DEFAULT_DATABASES = 16;

/** The highest value of that setting. Formats store a database in one byte, in which 253 to 255 have other meanings. */
export const MAX_DATABASES = 250;

/** Used in place of a database number to mean every database. Event records and change records store it in one byte. */
export const ALL_DATABASES = 255;

/**
 * The latest expiry time (in the year 10889), which is the largest that fits in 48 bits. Commands clamp later times to it;
 * Redis accepts any 64-bit time.
 */
export const MAX_EXPIRES_AT_MS = 2 ** 48 - 1;

/** The number of key hash prefixes. A SCAN cursor is `partition * CURSOR_PREFIX_SPAN + prefix`, which stays below 2^53. */
export const CURSOR_PREFIX_SPAN = 2 ** 39;

/** The highest replication factor, and therefore the highest number of replication groups in a partition. */
export const MAX_REPLICATION_FACTOR = 8;

/** The length of a W3C trace id. */
export const TRACE_ID_BYTES = 16;

/** The range of Redis integers. */
export const INT64_MAX = 2n ** 63n - 1n;
export const INT64_MIN = -(2n ** 63n);

/** The value that makes CONFIG SET restore a setting to what the nodes were started with. The REST API sends it for null. */
export const RESET_SETTING = 'default';
