/** Keeps a pub/sub subscription alive, and reports when it starts and ends. */
import type { BackendListener } from '../backend.js';
import { BackendUnavailableError } from '../errors.js';
import { pause, retryDelayMs } from '../timing.js';
import { Connection, type Dial, type Endpoints } from './connection.js';
import { call, type RespClient } from './resp-client.js';

/** A ping at this interval detects a server that is frozen or cut off. */
const HEARTBEAT_MS = 1000;

export interface SubscriptionEvents {
  onMessage(message: string): void;
  /** Called when the subscription starts, and each time it ends or cannot be made. */
  onState(isActive: boolean): void;
  onError(error: unknown): void;
}

export interface SubscriptionParts {
  readonly endpoints: Endpoints;
  readonly dial: Dial<RespClient>;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Delivers invalidations by pub/sub alone, so L1 is dropped whenever the subscription starts or ends. */
export function subscribeListener(parts: SubscriptionParts, channel: () => string, listener: BackendListener): void {
  let wasActive = false;
  void keepSubscribed(parts, channel, {
    onMessage: (message) => listener.onMessage(message),
    onError: (error) => listener.onError(error),
    onState(isActive) {
      if (isActive !== wasActive) listener.onReset((wasActive = isActive));
    },
  });
}

/** Runs until `signal` is aborted, and never rejects. `channel` is called on each new connection. */
export async function keepSubscribed(
  parts: SubscriptionParts,
  channel: () => string,
  events: SubscriptionEvents,
): Promise<void> {
  const { endpoints, dial, timeoutMs, signal } = parts;
  for (let failures = 0; !signal.aborted; failures++) {
    const lost = new AbortController();
    const connection = new Connection(endpoints, dial, timeoutMs);
    const stop = (): void => {
      connection.close();
      lost.abort();
    };
    signal.addEventListener('abort', stop);
    try {
      await connection.run(async (client) => {
        client.on('message', (_channel: string, message: string) => events.onMessage(message));
        await call(client, ['subscribe', channel()]);
        client.once('end', stop);
      });
      failures = 0;
      events.onState(true);
      for (;;) {
        await pause(HEARTBEAT_MS, lost.signal);
        // After `stop` the connection is closed, so this fails instead of opening a link without a subscription.
        await connection.run((client) => call(client, ['ping']));
      }
    } catch (error) {
      if (signal.aborted) return;
      events.onState(false);
      events.onError(
        lost.signal.aborted ? new BackendUnavailableError('The invalidation subscription was lost') : error,
      );
    } finally {
      signal.removeEventListener('abort', stop);
      connection.close();
    }
    await pause(retryDelayMs(failures), signal);
  }
}
