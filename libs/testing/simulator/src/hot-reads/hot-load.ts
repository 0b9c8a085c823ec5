/**
 * Clients that read a few keys all the time, at every gateway, and write them now and then. Each key has readers of its own,
 * so that a key without a primary does not keep them from the others. The run checks the history.
 */
import { type ClientCommand, get, getAll, remove, set, setAll } from '../client-command.js';
import { gatewayName, hasSingles } from '../cluster-settings.js';
import type { Await, ExtraLoad } from '../cluster/extra-load.js';
import type { SimClient } from '../sim-client.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimRng } from '../sim-rng.js';
import { type ClientTurn, pacedReader } from './paced-reader.js';

/** Changes of prefixes move them. */
const KEYS = ['hot:a', 'hot:b', 'r1:hot'];
/** The longest pause of a gateway's writer. */
const WRITE_PAUSE_MS = 1_500;
const END_LIMIT_MS = 10_000;

export class HotLoad implements ExtraLoad {
  isOn = false;
  readonly counts = {};
  private readonly clients: SimClient[] = [];
  private values = 0;

  constructor(
    private readonly cluster: SimCluster,
    private readonly rng: SimRng,
  ) {}

  start(): void {
    const { cluster, rng } = this;
    const { settings } = cluster;
    this.isOn = true;
    for (const key of KEYS) {
      cluster.keys.add(key);
      if (settings.replicas === 1 && hasSingles(settings)) cluster.singleKeys.add(key);
    }
    for (const gateway of Array.from({ length: settings.gateways }, (_, i) => gatewayName(i))) {
      for (const read of [...KEYS.map(get), getAll(KEYS.slice(1))])
        this.connect(
          gateway,
          pacedReader(rng, (client) => client.send([read])),
        );
      this.connect(gateway, (client) => {
        if (client.pending === 0) client.send(this.writeBetweenReads());
        return rng.between(0, WRITE_PAUSE_MS);
      });
    }
  }

  verify(until: Await): void {
    const isAnswered = (): boolean => this.clients.every(({ pending }) => pending === 0);
    until(() => (isAnswered() ? undefined : 'a command on a hot key has no reply'), END_LIMIT_MS);
  }

  /** The second read must not overtake the write. */
  private writeBetweenReads(): ClientCommand[] {
    const key = this.rng.pick(KEYS);
    const value = `hot ${++this.values}`;
    const pairs = KEYS.filter((each) => each === key || this.rng.chance(0.5)).map((each) => [each, value] as const);
    return [get(key), this.rng.pick([set(key, value), set(key, value), remove(key), setAll(pairs)]), get(key)];
  }

  /** Connects a client that returns to its gateway whenever its connection breaks. */
  private connect(gateway: string, turn: ClientTurn): void {
    if (!this.isOn) return;
    const { cluster, rng } = this;
    const retry = (): void => void cluster.queue.after(rng.between(20, 100), () => this.connect(gateway, turn));
    const client = cluster.connect(gateway, retry);
    if (client === undefined) return retry();
    this.clients.push(client);
    const resume = (): void => {
      if (client.isOpen && this.isOn) cluster.queue.after(turn(client), resume);
    };
    resume();
  }
}
