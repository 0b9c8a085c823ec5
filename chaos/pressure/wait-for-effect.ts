import { setTimeout as sleep } from 'node:timers/promises';

const LIMIT_MS = 30_000;
const POLL_MS = 100;

/** Returns whether the condition became true within the time limit. */
export async function waitForEffect(condition: () => Promise<boolean> | boolean): Promise<boolean> {
  for (const endMs = performance.now() + LIMIT_MS; performance.now() < endMs; await sleep(POLL_MS)) {
    if (await condition()) return true;
  }
  return false;
}
