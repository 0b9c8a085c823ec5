// What the specs of durable stores share.
import { withRaw } from '../client-cases/target.js';
import { PATIENCE_MS } from '../support/patience.js';

export const TIMEOUT_MS = 4 * PATIENCE_MS;

export const timed = (title: string, test: () => Promise<void>): void => it(title, test, TIMEOUT_MS);

/** Runs commands on one connection, and returns the last reply. */
export const runAt = (port: number, ...commands: string[]) =>
  withRaw(port, async (raw) => {
    for (const command of commands.slice(0, -1)) await raw.run(...command.split(' '));
    return raw.run(...commands.at(-1)!.split(' '));
  });
