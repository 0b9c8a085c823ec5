/** The inputs and problems that several groups of operations have. */
import { CONSISTENCY_LEVELS } from '#libs/control/cluster';
import { CONSISTENCY_HEADER } from '../commands/consistency.js';
import { choice, text } from '../http/schema.js';
import { KeyQuery } from '../keys/key-queries.js';
import type { Inputs, Problems } from './describe.js';

export const NO_SUCH_KEY = 'the store has no entry under this key';
export const WRONG_TYPE = 'Operation against a key holding the wrong kind of value';
export const OUT_OF_MEMORY = "command not allowed when used memory > 'maxmemory'.";
export const UNKNOWN_STORE = 'there is no store "sesions"; stores: default, sessions';
export const CLUSTER_DOWN = 'The cluster is down';
export const MALFORMED_JSON = 'the body cannot be read as JSON: Unexpected end of JSON input';
export const UNSUPPORTED_MEDIA_TYPE = 'the body must be application/json';
export const NO_HISTORY = 'the store keeps no history: STORE ALTER default HISTORY 24h begins one';
export const HISTORY_TRIMMED =
  'first=1767322800123 the history does not reach back so far: it begins at 2026-01-02T03:00:00.123Z';
export const INVALID_COUNT = 'count is "0"; allowed: an integer from 1 to 1000';
export const NO_MATCH = 'match is missing; allowed: a pattern such as user:*, or * for all keys';

export const tooLarge = (maxBytes: number): string => `the body is longer than ${maxBytes} bytes`;

export function jsonProblems(maxBytes: number): Problems {
  return { MALFORMED_JSON, BODY_TOO_LARGE: tooLarge(maxBytes), UNSUPPORTED_MEDIA_TYPE };
}

/** The problems of a change that the coordinators make. */
export const UNREACHED: Problems = {
  CLUSTER_DOWN: 'no coordinator is reachable; nothing was changed',
  TIMEOUT: 'no answer from the coordinator within the deadline; the outcome is unknown',
};

export const CONSISTENCY = {
  [CONSISTENCY_HEADER]: choice(
    CONSISTENCY_LEVELS,
    'How many replicas must have the data that is read or written before the reply. Defaults to the level of the store.',
    'quorum',
  ),
};

/** What every operation on entries has. */
export const ON_ENTRIES: Inputs = {
  tag: 'keys',
  problems: {
    UNKNOWN_STORE,
    CLUSTER_DOWN,
    TRY_AGAIN: 'The partition has no primary that answers yet, try again',
    BUSY: 'too many operations in flight',
    NO_REPLICAS: 'Not enough good replicas: too few owners say that this is the primary',
    REPLICA_TIMEOUT:
      'the write was not confirmed by enough replicas: 1 of 2 copies have it; whether it stays is unknown',
    TIMEOUT: 'no answer from the storage node within the deadline; the outcome is unknown',
  },
};

/** The inputs of an operation with a key in its path. */
export const KEY_INPUTS: Inputs = {
  path: { key: text('The rest of the path: any bytes, percent-encoded. Slashes need no encoding.', 'user:1') },
  query: KeyQuery,
  headers: CONSISTENCY,
};

export const ON_KEY: Inputs = { ...ON_ENTRIES, ...KEY_INPUTS };
