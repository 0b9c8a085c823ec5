import { errorText } from '#libs/foundation/kernel';

export const NO_HISTORY = `${errorText('NO_HISTORY')}: its storage nodes keep nothing on disk (persistence.enabled)`;
export const NO_TIME = "ERR a time is Unix milliseconds (not seconds), ISO 8601, or a time before now such as '-10m'";
export const FUTURE = 'ERR the time lies in the future';

/** How far a client's clock may be ahead of a node's. */
export const MAX_AHEAD_MS = 10_000;
