/** A lock that lets one process load a key. It only saves work: correctness rests on the claim's conditional write. */
import type { CallOptions } from '../options.js';
import type { GuardedBackend } from './guarded-backend.js';
import { uniqueId } from './record.js';

const RENEWALS_PER_LEASE = 3;

export interface Lease {
  release(): Promise<unknown>;
}

/** Returns `undefined` if another load holds the lease. The lease is renewed until it is released or lost. */
export async function acquireLease(
  backend: GuardedBackend,
  key: string,
  ttl: number,
  options: CallOptions,
): Promise<Lease | undefined> {
  const token = Buffer.from(uniqueId());
  const swap = (expected: Buffer | undefined, value: Buffer | undefined): Promise<boolean> =>
    backend.swap({ key, expected, value, ttl }, options);
  if (!(await swap(undefined, token))) return undefined;

  let renewal: Promise<unknown> | undefined;
  const renew = async (): Promise<void> => {
    // After an error the lease may still be held, so the next renewal tries again.
    if (!(await swap(token, token).catch(() => true))) clearInterval(timer);
    renewal = undefined;
  };
  const timer = setInterval(() => (renewal ??= renew()), ttl / RENEWALS_PER_LEASE).unref();
  return {
    async release() {
      clearInterval(timer);
      await renewal;
      return swap(token, undefined);
    },
  };
}
