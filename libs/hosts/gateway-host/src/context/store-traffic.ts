/**
 * A gateway's counters by store. A store's confined users are counted apart from its other clients, because INFO shows
 * such a user only the former. Prometheus gets the sum of both.
 */
import { DEFAULT_STORE_ID, type TableStore } from '#libs/control/cluster';
import { ErrorCounts } from './error-counts.js';

/** The named stores that get a label of their own, in the order of their first use. Each has a series per command. */
export const MAX_STORE_LABELS = 64;
/** The label of all further stores, and of stores that do not exist. It is not a valid name. */
const OTHER_LABEL = '(other)';

/** The counters of one group of clients. The arrays are indexed by command id. */
export class StoreTraffic {
  readonly requests: Float64Array;
  readonly errors: Float64Array;
  readonly rejected: Float64Array;
  /** These clients' share of the command times, and their latencies in the current interval. Only for confined users. */
  readonly seconds: Float64Array;
  readonly latencySumMs: Float64Array;
  hasLatencies = false;
  /** The commands that the gateway has run itself in the current turn. */
  readonly localCalls: Uint32Array;
  /** A code can be a key or the name of an index. */
  readonly errorReplies = new ErrorCounts();
  processed = 0;
  bytesIn = 0;
  bytesOut = 0;
  connectionsOpened = 0;
  connectionsOpen = 0;

  /** The label of the store `default` is empty. */
  constructor(
    commandIds: number,
    readonly label: string,
    readonly isConfined: boolean,
  ) {
    this.requests = new Float64Array(commandIds);
    this.errors = new Float64Array(commandIds);
    this.rejected = new Float64Array(commandIds);
    this.seconds = new Float64Array(commandIds);
    this.latencySumMs = new Float64Array(commandIds);
    this.localCalls = new Uint32Array(commandIds);
  }

  totalProcessed(): number {
    return this.processed;
  }

  reset(): void {
    for (const counts of [this.requests, this.errors, this.rejected, this.seconds]) counts.fill(0);
    this.errorReplies.reset();
    this.processed = this.bytesIn = this.bytesOut = this.connectionsOpened = 0;
  }
}

export interface CountedClient {
  readonly storeId: number;
  readonly authenticated: boolean;
  readonly permissions: { readonly ownStore: string | undefined } | undefined;
  /** Whether the client counts as a connection. */
  isListed: boolean;
  /** The client's counters, and the store and login for which they were chosen. */
  traffic: StoreTraffic | undefined;
  trafficStoreId: number;
  trafficLogin: object | undefined;
}

export class TrafficByStore {
  /** By store id. An entry is added when a client first uses the store. */
  readonly confined = new Map<number, StoreTraffic>();
  private readonly unconfined = new Map<number, StoreTraffic>();
  private readonly labels = new Map([[DEFAULT_STORE_ID, '']]);
  private stores: readonly TableStore[] = [];
  /** It also counts the operations of no client. */
  readonly ofDefault: StoreTraffic;
  private readonly ofOthers: StoreTraffic;

  constructor(private readonly commandIds: number) {
    this.ofDefault = new StoreTraffic(commandIds, '', false);
    this.ofOthers = new StoreTraffic(commandIds, OTHER_LABEL, false);
    this.unconfined.set(DEFAULT_STORE_ID, this.ofDefault);
  }

  /** Returns the counters for the client's current store and login. */
  of(client: CountedClient): StoreTraffic {
    const { traffic } = client;
    const isCurrent = client.trafficStoreId === client.storeId && client.trafficLogin === loginOf(client);
    return traffic !== undefined && isCurrent ? traffic : this.assign(client);
  }

  /** Chooses the client's counters anew, and moves its connection to them. */
  assign(client: CountedClient): StoreTraffic {
    const login = loginOf(client);
    const traffic = this.find(client.storeId, login?.ownStore !== undefined);
    if (client.isListed && traffic !== client.traffic) {
      if (client.traffic !== undefined) client.traffic.connectionsOpen--;
      traffic.connectionsOpen++;
      traffic.connectionsOpened++;
    }
    client.trafficStoreId = client.storeId;
    client.trafficLogin = login;
    return (client.traffic = traffic);
  }

  /** Forgets the dropped stores. Their clients must be assigned again. */
  follow(stores: readonly TableStore[]): void {
    this.stores = stores;
    for (const [id, label] of this.labels) {
      if (id === DEFAULT_STORE_ID || stores.some((store) => store.id === id)) continue;
      const dropped = this.confined.get(id);
      // Prometheus would take a decrease of the shared series for a restart.
      if (label === OTHER_LABEL && dropped !== undefined) {
        addTo(this.ofOthers.requests, dropped.requests);
        addTo(this.ofOthers.errors, dropped.errors);
      }
      for (const byStore of [this.labels, this.confined, this.unconfined]) byStore.delete(id);
    }
  }

  /** Returns the totals of each label, by command id. */
  totals(counter: 'requests' | 'errors'): ReadonlyMap<string, Float64Array> {
    const totals = new Map(this.all().map(({ label }) => [label, new Float64Array(this.commandIds)]));
    for (const traffic of this.all()) addTo(totals.get(traffic.label) as Float64Array, traffic[counter]);
    return totals;
  }

  /** Returns the open connections of each label. */
  connections(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const { label, connectionsOpen, connectionsOpened } of this.all()) {
      const isUsed = label !== OTHER_LABEL || connectionsOpen + connectionsOpened > 0;
      if (isUsed) counts.set(label, (counts.get(label) ?? 0) + connectionsOpen);
    }
    return counts;
  }

  reset(): void {
    for (const traffic of this.all()) traffic.reset();
  }

  private all(): StoreTraffic[] {
    return [...this.unconfined.values(), ...this.confined.values(), this.ofOthers];
  }

  private find(storeId: number, isConfined: boolean): StoreTraffic {
    const label = this.labels.get(storeId) ?? this.addLabel(storeId);
    if (label === undefined || (label === OTHER_LABEL && !isConfined)) return this.ofOthers;
    const byStore = isConfined ? this.confined : this.unconfined;
    let traffic = byStore.get(storeId);
    if (traffic === undefined) byStore.set(storeId, (traffic = new StoreTraffic(this.commandIds, label, isConfined)));
    return traffic;
  }

  /** Returns undefined if the store does not exist. A store keeps its label, so that no series decreases. */
  private addLabel(storeId: number): string | undefined {
    const name = this.stores.find(({ id }) => id === storeId)?.name;
    if (name === undefined) return undefined;
    const named = [...this.labels.values()].filter((label) => label !== '' && label !== OTHER_LABEL);
    const label = named.length < MAX_STORE_LABELS ? name : OTHER_LABEL;
    this.labels.set(storeId, label);
    return label;
  }
}

/** Before its login, a client has the permissions of the user `default`, but may be anybody's. */
function loginOf(client: CountedClient): CountedClient['permissions'] {
  return client.authenticated ? client.permissions : undefined;
}

function addTo(totals: Float64Array, counts: Float64Array): void {
  for (let id = 0; id < counts.length; id++) totals[id] += counts[id];
}
