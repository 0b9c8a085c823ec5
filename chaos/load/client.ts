/** Decides for one client of a load which gateway it uses and when it sends. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Endpoint } from '../../bench/lib/command-client.js';
import type { SimRng } from '#libs/testing/simulator';

export interface Address extends Endpoint {
  /** The password of the user `default`, if the gateway requires one. */
  readonly password?: string | undefined;
}

export const CONNECTION_LOST = 'connection lost';
export const NOT_CONNECTED = 'not connected';

/** Ends a request. `failure` is the error reply or another reason, and is undefined after a success. */
export type OnEnd = (failure: string | undefined) => void;
/** Resolves to undefined if the gateway cannot be reached. */
export type Open<T> = (gateway: Address) => Promise<T | undefined>;

export interface Client {
  /** Whether requests are due at fixed times, however late the replies are. */
  readonly isScheduled: boolean;
  /** Whether the connection should be replaced as soon as it is idle. */
  readonly shouldReconnect: boolean;
  connect<T>(open: Open<T>): Promise<T | undefined>;
  /** Begins a request. */
  track(): OnEnd;
  /** Waits until the next round of requests is due. */
  pause(): Promise<void>;
}

const RECONNECT_MS = 100;

/** Returns clients that pause at random. Client i uses only gateway i modulo the number of gateways. */
export function pinnedClients(gateways: readonly Address[], count: number, rng: SimRng, maxPauseMs: number): Client[] {
  return Array.from({ length: count }, (_, i): Client => {
    let isRefused = false;
    return {
      isScheduled: false,
      shouldReconnect: false,
      connect: async (open) => {
        const connection = await open(gateways[i % gateways.length]);
        isRefused = connection === undefined;
        return connection;
      },
      track: () => () => undefined,
      pause: () => sleep(isRefused ? RECONNECT_MS : rng.between(0, maxPauseMs)),
    };
  });
}
