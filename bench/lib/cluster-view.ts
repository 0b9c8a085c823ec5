/** Reads the cluster's state over REST while partitions move. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LOOPBACK } from './ports.js';

interface StoreReply {
  readonly replicas: number;
  readonly consistency: string;
  readonly failover: string;
  readonly policy: string;
  readonly raise_status?: string;
}

export interface RingReply {
  readonly moves: { readonly active: number; readonly pending: number };
  readonly nodes: readonly {
    readonly id: string;
    readonly state: string;
    readonly partitions: number;
    readonly primaries: number;
  }[];
}

interface OverviewReply {
  readonly partitions: { readonly under_replicated: number; readonly changing_owners: number };
}

interface EventsReply {
  readonly last_index: number;
  readonly events: readonly (Omit<ClusterNotice, 'atMs'> & { readonly time: string })[];
}

export interface ClusterNotice {
  readonly index: number;
  /** Wall-clock milliseconds. */
  readonly atMs: number;
  readonly name: string;
  readonly fields: Readonly<Record<string, string>>;
}

/** A request costs the gateway over a millisecond, so frequent polling would affect its clients. */
const POLL_MS = 250;
const ANSWER_LIMIT_MS = 5_000;
const EVENTS_AT_ONCE = 1_000;
/** Shares that differ by more than this are not even. */
const MAX_DIFFERENCE = 1;

export class ClusterView {
  private readonly base: string;
  private readonly stores: string;
  private readonly login: Readonly<Record<string, string>>;

  /** `password` is that of the user `default`. */
  constructor(httpPort: number, host = LOOPBACK, password?: string) {
    this.login = password === undefined ? {} : { authorization: `Basic ${btoa(`default:${password}`)}` };
    this.stores = `http://${host}:${httpPort}/api/v1/stores`;
    this.base = `http://${host}:${httpPort}/api/v1/cluster`;
  }

  async store(name: string): Promise<StoreReply> {
    const signal = AbortSignal.timeout(ANSWER_LIMIT_MS);
    const response = await fetch(`${this.stores}/${name}`, { headers: this.login, signal });
    if (!response.ok) throw new Error(`store ${name}: ${response.status} ${await response.text()}`);
    return (await response.json()) as StoreReply;
  }

  async alterStore(name: string, changes: Readonly<Record<string, string | number | boolean>>): Promise<void> {
    const body = JSON.stringify(changes);
    const headers = { ...this.login, 'content-type': 'application/json' };
    const signal = AbortSignal.timeout(ANSWER_LIMIT_MS);
    const response = await fetch(`${this.stores}/${name}`, { method: 'PATCH', headers, body, signal });
    if (!response.ok) throw new Error(`store ${name}: ${response.status} ${await response.text()}`);
  }

  async drain(nodeId: string): Promise<void> {
    await this.ask('POST', `/nodes/${nodeId}/drain`);
  }

  async undrain(nodeId: string): Promise<void> {
    await this.ask('DELETE', `/nodes/${nodeId}/drain`);
  }

  async rebalance(): Promise<void> {
    await this.ask('POST', '/rebalance');
  }

  /** The id of the leading coordinator, or null during an election. */
  async leader(): Promise<string | null> {
    return ((await this.ask('GET', '/leader')) as { id: string | null }).id;
  }

  async ring(): Promise<RingReply> {
    return (await this.ask('GET', '/ring')) as RingReply;
  }

  /** Waits until every partition has its full number of live owners, and primaries are spread evenly again. */
  async whenReplicated(limitMs: number): Promise<void> {
    const deadlineMs = performance.now() + limitMs;
    for (;;) {
      const { partitions } = (await this.ask('GET', '')) as OverviewReply;
      const { under_replicated: lacking, changing_owners: changing } = partitions;
      const primaries = (await this.ring()).nodes.filter(({ state }) => state !== 'left').map((node) => node.primaries);
      const isEven = Math.max(...primaries) - Math.min(...primaries) <= MAX_DIFFERENCE;
      if (lacking === 0 && changing === 0 && isEven) return;
      if (performance.now() > deadlineMs)
        throw new Error(`not whole within ${limitMs / 1_000} s: ${lacking} lack owners`);
      await sleep(POLL_MS);
    }
  }

  /**
   * Waits until no partition is moving, the `owners` have equal shares and the `empty` nodes have none. Returns the
   * shares.
   */
  async whenEven(owners: readonly string[], empty: readonly string[], limitMs: number): Promise<readonly number[]> {
    const deadlineMs = performance.now() + limitMs;
    for (;;) {
      const ring = await this.ring();
      const shareOf = (id: string): number => ring.nodes.find((node) => node.id === id)?.partitions ?? 0;
      const shares = owners.map(shareOf);
      const isEven = Math.max(...shares) - Math.min(...shares) <= MAX_DIFFERENCE;
      const isStill = ring.moves.active === 0 && ring.moves.pending === 0;
      if (isEven && isStill && empty.every((id) => shareOf(id) === 0)) return shares;
      if (performance.now() > deadlineMs) {
        throw new Error(`not even within ${limitMs / 1_000} s: ${JSON.stringify(ring)}`);
      }
      await sleep(POLL_MS);
    }
  }

  /** The index of the last event so far. */
  async lastEvent(): Promise<number> {
    return ((await this.ask('GET', '/events?limit=1')) as EventsReply).last_index;
  }

  async eventsAfter(index: number): Promise<readonly ClusterNotice[]> {
    const { events } = (await this.ask('GET', `/events?since=${index + 1}&limit=${EVENTS_AT_ONCE}`)) as EventsReply;
    return events.map(({ time, ...event }) => ({ ...event, atMs: Date.parse(time) }));
  }

  private async ask(method: string, path: string): Promise<unknown> {
    const answer = await fetch(`${this.base}${path}`, {
      method,
      signal: AbortSignal.timeout(ANSWER_LIMIT_MS),
      // Use a new connection each time, because a kept one would be stale after a restart of the gateway.
      headers: { ...this.login, connection: 'close' },
    });
    const body = await answer.text();
    if (!answer.ok) throw new Error(`${method} ${path} answered ${answer.status}: ${body}`);
    return JSON.parse(body);
  }
}
