import { withRaw } from '../client-cases/target.js';
import { PATIENCE_MS } from './patience.js';
import type { Printable } from './raw-connection.js';
import { eventually } from './until.js';

/** Returns the first reply for each key that is not an error. Polling for the expected values would hide a wrong one. */
export async function valuesOf(port: number, keys: readonly string[], limitMs = PATIENCE_MS): Promise<Printable[]> {
  const values = new Map<string, Printable>();
  const readRemaining = (): Promise<void> =>
    withRaw(port, async (raw) => {
      const remaining = keys.filter((key) => !values.has(key));
      for (const key of remaining) raw.send('GET', key);
      for (const key of remaining) values.set(key, unlessError(await raw.next()));
    });
  await eventually('every key is served', readRemaining, limitMs);
  return keys.map((key) => values.get(key)!);
}

/** The same for one command. */
export function firstServed(send: () => Promise<Printable>, limitMs?: number): Promise<Printable> {
  return eventually('the command is served', async () => unlessError(await send()), limitMs);
}

function unlessError(reply: Printable): Printable {
  if (typeof reply === 'string' && /^-[A-Z]/.test(reply)) throw new Error(reply);
  return reply;
}
