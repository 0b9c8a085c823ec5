/** The context of every admin command, and the loop of the commands that poll. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isTransient } from './failures.js';
import type { GatewaySession } from './gateway-session.js';
import type { Output } from './output.js';

export interface AdminContext {
  readonly gateway: GatewaySession;
  readonly output: Output;
  /** Aborted by Ctrl-C or SIGTERM. */
  readonly interrupt: AbortSignal;
}

export interface Polling {
  readonly intervalMs: number;
  /** How long transient failures may last before the last one is thrown. */
  readonly outageLimitMs: number;
}

/** How long `top` and `events --follow` wait for a gateway or the coordinators to return. */
export const OUTAGE_LIMIT_MS = 60_000;

/** Calls `step` until it returns true, and then returns true. Returns false if it is interrupted first. */
export async function poll(
  { output, interrupt }: AdminContext,
  { intervalMs, outageLimitMs }: Polling,
  step: () => Promise<boolean>,
): Promise<boolean> {
  let failingSinceMs: number | undefined;
  while (!interrupt.aborted) {
    try {
      if (await step()) return true;
      if (failingSinceMs !== undefined) output.note('The cluster replies again.');
      failingSinceMs = undefined;
    } catch (error) {
      if (interrupt.aborted) break;
      if (!isTransient(error) || performance.now() - (failingSinceMs ?? Infinity) > outageLimitMs) throw error;
      if (failingSinceMs === undefined) output.note(`${(error as Error).message}; retrying`);
      failingSinceMs ??= performance.now();
    }
    // The sleep rejects only if it is interrupted, which ends the loop.
    await sleep(intervalMs, undefined, { signal: interrupt }).catch(() => undefined);
  }
  return false;
}
