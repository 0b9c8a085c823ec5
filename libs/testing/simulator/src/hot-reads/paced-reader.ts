/**
 * A real reader sends its next request when the last is answered, so it reads far more while its gateway answers by itself.
 * A simulated one does the same in slow motion, which saves CPU time.
 */
import type { SimClient } from '../sim-client.js';
import type { SimRng } from '../sim-rng.js';

const PIPELINE = 8;
/** A gateway's own reply takes less. */
const PROMPT_MS = 0.7;
const MAX_PAUSE_MS = { prompt: 40, late: 160 };

/** Sends the client's next requests, if any are due, and returns the pause after them. */
export type ClientTurn = (client: SimClient) => number;

/** `read` sends one read on the client. */
export function pacedReader(rng: SimRng, read: (client: SimClient) => void): ClientTurn {
  let hasJustSent = false;
  return (client) => {
    hasJustSent = !hasJustSent && client.pending === 0;
    if (!hasJustSent) return rng.between(0, client.pending === 0 ? MAX_PAUSE_MS.prompt : MAX_PAUSE_MS.late);
    client.together(() => {
      for (let i = 0; i < PIPELINE; i++) read(client);
    });
    return PROMPT_MS;
  };
}
