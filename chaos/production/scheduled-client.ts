/**
 * A client with a fixed schedule, behind a load balancer. A client that is late skips nothing, and its requests keep the
 * times at which they were due, so waiting cannot hide a pause.
 */
import { type Address, type Client, NOT_CONNECTED, type OnEnd, type Open } from '../load/client.js';
import type { Request } from './availability.js';

/** A client stays this long with another gateway before it returns to its own, so that every gateway has clients again. */
const MIN_STAY_MS = 5_000;

export interface Surroundings {
  readonly nowMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
  /** Returns undefined while the gateway is down or starting. A paused gateway keeps its address. */
  readonly addressOf: (gateway: string) => Address | undefined;
  readonly record: (request: Omit<Request, 'part'>, failure: string | undefined) => void;
}

export interface Schedule {
  readonly firstDueMs: number;
  readonly msPerRequest: number;
}

export class ScheduledClient implements Client {
  readonly isScheduled = true;
  private dueMs: number;
  private requestsInRound = 0;
  private gateway: string;
  private connectedMs = 0;

  /** The first of the `gateways` is the client's own. */
  constructor(
    private readonly gateways: readonly string[],
    private readonly schedule: Schedule,
    private readonly surroundings: Surroundings,
  ) {
    this.dueMs = schedule.firstDueMs;
    this.gateway = gateways[0];
  }

  get shouldReconnect(): boolean {
    const { nowMs, addressOf } = this.surroundings;
    const [own] = this.gateways;
    return this.gateway !== own && nowMs() - this.connectedMs >= MIN_STAY_MS && addressOf(own) !== undefined;
  }

  /** Tries each gateway once. If none accepts, the request that is due has failed. */
  async connect<T>(open: Open<T>): Promise<T | undefined> {
    for (const gateway of this.gateways) {
      const address = this.surroundings.addressOf(gateway);
      const beganMs = this.surroundings.nowMs();
      const connection = address && (await open(address));
      if (connection === undefined) continue;
      this.gateway = gateway;
      this.connectedMs = beganMs;
      return connection;
    }
    this.track()(NOT_CONNECTED);
    return undefined;
  }

  track(): OnEnd {
    const { gateway, connectedMs } = this;
    // The first round is sent at once, which may be before it is due.
    const dueMs = Math.min(this.dueMs, this.surroundings.nowMs());
    this.requestsInRound++;
    return (failure) => this.surroundings.record({ dueMs, gateway, connectedMs }, failure);
  }

  async pause(): Promise<void> {
    this.dueMs += Math.max(1, this.requestsInRound) * this.schedule.msPerRequest;
    this.requestsInRound = 0;
    const waitMs = this.dueMs - this.surroundings.nowMs();
    if (waitMs > 0) await this.surroundings.sleep(waitMs);
  }
}
