import { withRaw } from '../client-cases/target.js';
import { PATIENCE_MS } from './patience.js';
import type { Printable } from './raw-connection.js';
import { eventually } from './until.js';

/** Returns the first reply for each key that is not an error. Polling for the expected values would hide a wrong one. */
export async function valuesOf(port: number, keys: readonly string[]): Promise<Printable[]> {
  const values = new Map<string, Printable>();
  const readRemaining = (): Promise<void> =>
    withRaw(port, async (raw) => {
      const remaining = keys.filter((key) => !values.has(key));
      for (const key of remaining) raw.send('GET', key);
      for (const key of remaining) {
        const reply = await raw.next();
        if (/^-[A-Z]/.test(String(reply))) throw new Error(String(reply));
        values.set(key, reply);
      }
    });
  await eventually('every key is served', readRemaining, PATIENCE_MS);
  return keys.map((key) => values.get(key)!);
}
