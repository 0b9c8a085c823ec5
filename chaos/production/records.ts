import type { Activity } from '../../bench/soak/activity.js';
import type { Step } from '../../bench/soak/session.js';

/** Longer than any run. */
const TTL_MS = 7 * 86_400_000;
/** A key is changed this many rounds after its creation, which is in a later point of the archive. */
const DELAY_ROUNDS = 10;

/**
 * Creates keys, and later deletes each, extends its expiry or leaves it. It then never writes that key again. The other parts of
 * the load soon overwrite their keys, which would repair a change that the archive has missed.
 */
export const records: Activity = async (session) => {
  const client = await session.connect();
  const waiting: { readonly key: string; readonly expiresAtMs: number }[] = [];
  return () => {
    const added = { key: session.newName(), expiresAtMs: Date.now() + TTL_MS };
    waiting.push(added);
    const steps: Step[] = [[['SET', added.key, added.key, 'PXAT', added.expiresAtMs], 'OK']];
    for (const { key, expiresAtMs } of waiting.splice(0, waiting.length - DELAY_ROUNDS)) {
      const endings: Step[] = [
        [['GETDEL', key], key],
        [['PEXPIREAT', key, expiresAtMs + TTL_MS], 1],
        [['PEXPIRETIME', key], expiresAtMs],
      ];
      steps.push(endings[session.random.below(endings.length)]);
    }
    return session.check(client, steps);
  };
};
