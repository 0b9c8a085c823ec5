/**
 * A row of the table of expected failures: how the failure appears to a Redis client, a REST client and a retry loop.
 * `docs/reference/errors.md` lists the same rows; a test compares the two.
 */
export interface ErrorRow {
  /** First word of the RESP error. */
  readonly prefix: string;
  /** Default text after the prefix. */
  readonly text: string;
  readonly httpStatus: number;
  /** True if nothing was executed, so the same request may be sent again. */
  readonly retriable: boolean;
}

export const ERRORS = {
  SYNTAX: { prefix: 'ERR', text: 'syntax error', httpStatus: 400, retriable: false },
  NOT_AN_INTEGER: { prefix: 'ERR', text: 'value is not an integer or out of range', httpStatus: 400, retriable: false },
  NOT_A_FLOAT: { prefix: 'ERR', text: 'value is not a valid float', httpStatus: 400, retriable: false },
  OVERFLOW: { prefix: 'ERR', text: 'increment or decrement would overflow', httpStatus: 400, retriable: false },
  NAN_OR_INFINITY: {
    prefix: 'ERR',
    text: 'increment would produce NaN or Infinity',
    httpStatus: 400,
    retriable: false,
  },
  NO_SUCH_KEY: { prefix: 'ERR', text: 'no such key', httpStatus: 404, retriable: false },
  STRING_TOO_LONG: {
    prefix: 'ERR',
    text: 'string exceeds maximum allowed size (proto-max-bulk-len)',
    httpStatus: 413,
    retriable: false,
  },
  WRONG_TYPE: {
    prefix: 'WRONGTYPE',
    text: 'Operation against a key holding the wrong kind of value',
    httpStatus: 409,
    retriable: false,
  },
  CROSS_SLOT: {
    prefix: 'CROSSSLOT',
    text: "Keys in request don't hash to the same slot",
    httpStatus: 400,
    retriable: false,
  },
  NO_AUTH: { prefix: 'NOAUTH', text: 'Authentication required.', httpStatus: 401, retriable: false },
  NO_PERMISSION: { prefix: 'NOPERM', text: 'this user has no permissions', httpStatus: 403, retriable: false },
  WRONG_PASS: {
    prefix: 'WRONGPASS',
    text: 'invalid username-password pair or user is disabled.',
    httpStatus: 401,
    retriable: false,
  },
  NO_PROTO: { prefix: 'NOPROTO', text: 'unsupported protocol version', httpStatus: 400, retriable: false },
  OUT_OF_MEMORY: {
    prefix: 'OOM',
    text: "command not allowed when used memory > 'maxmemory'.",
    httpStatus: 507,
    retriable: true,
  },
  PARTITION_FULL: {
    prefix: 'OOM',
    text: 'the partition of this key has no room for more short entries',
    httpStatus: 507,
    retriable: true,
  },
  ENTRY_TOO_LARGE: {
    prefix: 'OOM',
    text: 'the entry is too large for its store',
    httpStatus: 413,
    retriable: false,
  },
  ENTRIES_TOO_LARGE: {
    prefix: 'OOM',
    text: 'the entries are too large for their store together',
    httpStatus: 413,
    retriable: false,
  },
  LOG_REFUSES: {
    prefix: 'MISCONF',
    text: 'the event log cannot be written, so writes are refused until it can',
    httpStatus: 503,
    retriable: true,
  },
  LOG_FAILED: {
    prefix: 'MISCONF',
    text: 'the event log could not be written; whether this took effect is unknown',
    httpStatus: 503,
    retriable: false,
  },
  UNKNOWN_STORE: { prefix: 'ERR', text: 'unknown store', httpStatus: 404, retriable: false },
  LOADING: { prefix: 'LOADING', text: 'Redis is loading the dataset in memory', httpStatus: 503, retriable: true },
  CLUSTER_DOWN: { prefix: 'CLUSTERDOWN', text: 'The cluster is down', httpStatus: 503, retriable: true },
  COPIES_AWAY: {
    prefix: 'CLUSTERDOWN',
    text: 'The storage nodes that have copies of this part of the store are away',
    httpStatus: 503,
    retriable: true,
  },
  REPLICAS_LACK_MEMORY: {
    prefix: 'CLUSTERDOWN',
    text: 'Storage nodes restarted with too little memory for their entries; raise memory.node_limit and restart them',
    httpStatus: 503,
    retriable: true,
  },
  REPLICAS_DAMAGED: {
    prefix: 'CLUSTERDOWN',
    text: 'Storage nodes have lost a part of their data, and too few intact replicas are up; read their logs',
    httpStatus: 503,
    retriable: true,
  },
  COPIES_RETURNING: {
    prefix: 'TRYAGAIN',
    text: 'The storage node that has this part of the store does not lead it yet, try again',
    httpStatus: 503,
    retriable: true,
  },
  TRY_AGAIN: {
    prefix: 'TRYAGAIN',
    text: 'The partition has no primary that answers yet, try again',
    httpStatus: 503,
    retriable: true,
  },
  KEY_MOVING: {
    prefix: 'TRYAGAIN',
    text: 'The prefixes of the store are changing; the command was not executed',
    httpStatus: 503,
    retriable: true,
  },
  EXPIRY_UNSETTLED: {
    prefix: 'TRYAGAIN',
    text: 'Keys expired while the transaction ran, and its partitions found no common time; nothing was changed',
    httpStatus: 503,
    retriable: true,
  },
  WATCH_LOST: {
    prefix: 'EXECABORT',
    text: 'Transaction discarded because it is unknown whether a watched key has changed; start again with WATCH',
    httpStatus: 409,
    retriable: false,
  },
  PAUSED: {
    prefix: 'TRYAGAIN',
    text: 'Clients are paused by CLIENT PAUSE; the command was not executed',
    httpStatus: 503,
    retriable: true,
  },
  TIMEOUT: {
    prefix: 'TIMEOUT',
    text: 'no answer from the storage node within the deadline, or it has gone; the outcome is unknown',
    httpStatus: 504,
    retriable: false,
  },
  READ_TIMEOUT: {
    prefix: 'TIMEOUT',
    text: 'no answer from the storage node within the deadline, or it has gone; a read changes nothing and may be repeated',
    httpStatus: 504,
    retriable: true,
  },
  PARTLY_EXECUTED: {
    prefix: 'TIMEOUT',
    text: 'a part of the keys was changed, the others were not',
    httpStatus: 504,
    retriable: false,
  },
  VALUE_UNREADABLE: {
    prefix: 'IOERR',
    text: 'the value is on disk and cannot be read',
    httpStatus: 503,
    retriable: true,
  },
  BUSY: { prefix: 'BUSY', text: 'too many operations in flight', httpStatus: 503, retriable: true },
  NODE_BUSY: {
    prefix: 'BUSY',
    text: 'too much waits at the storage node for its memory or disk',
    httpStatus: 503,
    retriable: true,
  },
  STORE_BUSY: {
    prefix: 'BUSY',
    text: "the store's transactions have used their share of the storage node's time",
    httpStatus: 503,
    retriable: true,
  },
  REPLY_OVER_LIMIT: {
    prefix: 'ERR',
    text: 'the reply exceeds limits.max_client_output_bytes',
    httpStatus: 413,
    retriable: false,
  },
  TRANSACTION_TOO_LARGE: {
    prefix: 'ERR',
    text: 'the transaction exceeds transactions.max_bytes; nothing was changed',
    httpStatus: 413,
    retriable: false,
  },
  TRANSACTION_TOO_SLOW: {
    prefix: 'ERR',
    text: 'the transaction ran longer than transactions.max_run_ms; nothing was changed',
    httpStatus: 400,
    retriable: false,
  },
  SCRIPT_TOO_SLOW: {
    prefix: 'ERR',
    text: 'the script of a confined user ran longer than transactions.max_run_ms; nothing was changed',
    httpStatus: 400,
    retriable: false,
  },
  TRANSACTION_TOO_LONG: {
    prefix: 'ERR',
    text: 'the transaction across partitions ran longer than transactions.max_run_ms allows; nothing was changed',
    httpStatus: 400,
    retriable: false,
  },
  TRANSACTION_ABORTED: {
    prefix: 'TRYAGAIN',
    text: 'the transaction could not lock or reach its keys in time; nothing was changed',
    httpStatus: 503,
    retriable: true,
  },
  REPLICA_TIMEOUT: {
    prefix: 'TIMEOUT',
    text: 'the write was not confirmed by enough replicas',
    httpStatus: 504,
    retriable: false,
  },
  /** A storage node also sends this for a write that it has executed. The gateway turns that into REPLICA_TIMEOUT. */
  NO_REPLICAS: { prefix: 'NOREPLICAS', text: 'Not enough good replicas', httpStatus: 503, retriable: true },
  SOLE_REPLICA: {
    prefix: 'NOREPLICAS',
    text: 'A durable store accepts no write while it has only one replica; nothing was changed',
    httpStatus: 503,
    retriable: true,
  },
  LEVEL_TOO_WEAK: {
    prefix: 'ERR',
    text: 'a durable store refuses the consistency level ONE; use QUORUM or ALL',
    httpStatus: 400,
    retriable: false,
  },
  NO_HISTORY: { prefix: 'ERR', text: 'the store keeps no history', httpStatus: 409, retriable: false },
  HISTORY_TRIMMED: {
    prefix: 'TRIMMED',
    text: 'the history does not reach back so far',
    httpStatus: 410,
    retriable: false,
  },
  PRECONDITION_FAILED: {
    prefix: 'PRECONDITION',
    text: 'the entry is not the expected version',
    httpStatus: 412,
    retriable: false,
  },
  INTERNAL: { prefix: 'ERR', text: 'internal error', httpStatus: 500, retriable: false },
} as const satisfies Record<string, ErrorRow>;

export type ErrorCode = keyof typeof ERRORS;

/** Returns the NO_REPLICAS error line, stating how many of the required replicas have the write. */
export function noReplicasText(reached: number, required: number): string {
  return `${errorText('NO_REPLICAS')}: ${reached} of ${required} copies have it; whether it stays is unknown`;
}

const CODES = Object.keys(ERRORS) as ErrorCode[];

/**
 * Returns the code of a RESP error line (without `-`). Rows that share a prefix are distinguished by their text. If no
 * text matches, the first row with that prefix is used.
 */
export function errorCodeOf(line: string): ErrorCode | undefined {
  const [prefix] = line.split(' ', 1);
  const codes = CODES.filter((code) => ERRORS[code].prefix === prefix);
  return codes.find((code) => line.startsWith(errorText(code))) ?? codes[0];
}

/** The RESP error line of a code, without `-` and CRLF. */
export function errorText(code: ErrorCode): string {
  const row = ERRORS[code];
  return `${row.prefix} ${row.text}`;
}
