/**
 * A client that keeps renaming a few large sets within one partition, so that renames meet checkpoints, snapshots, moves
 * and failovers. RENAMENX never overwrites a set, so each one must remain whole under exactly one key.
 */
import type { CommandResult } from '../client-command.js';
import { gatewayName } from '../cluster-settings.js';
import type { SimClient } from '../sim-client.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimRng } from '../sim-rng.js';
import { elementNamed, isElement } from './queue-types.js';

/** Each set is too large to be packed. */
const SETS = [0, 1].map((set) => Array.from({ length: 20 }, (_, i) => elementNamed(100 * set + i)).toSorted());
const RETRY_MS = 20;

export const RENAMED_KEYS: readonly string[] = Array.from({ length: 4 }, (_, i) => `{renamed}${i}`);

export interface RenameLoadParts {
  readonly cluster: SimCluster;
  readonly rng: SimRng;
  isOn(): boolean;
}

export class RenameLoad {
  private client: SimClient | undefined;
  /** The number of sets whose creation has been acknowledged. */
  private created = 0;
  /** Whether a creation with an unknown outcome may have added a set a second time. */
  private mayHaveDuplicates = false;

  constructor(private readonly parts: RenameLoadParts) {}

  get hasUnanswered(): boolean {
    return (this.client?.pending ?? 0) > 0;
  }

  start(): void {
    const { cluster, rng, isOn } = this.parts;
    if (!isOn()) return;
    if (this.client?.isOpen !== true) {
      this.client = cluster.connect(gatewayName(rng.below(cluster.settings.gateways)));
    }
    if (this.client?.isOpen === true && !this.hasUnanswered) this.send(this.client);
    cluster.queue.after(rng.between(5, 60), () => this.start());
  }

  /** Reads all keys and checks them. The returned function reports whether all replies have arrived. */
  verify(client: SimClient): () => boolean {
    const found: string[] = [];
    const read = (key: string): void =>
      send(client, ['SMEMBERS', key], ({ outcome, answers }) => {
        if (outcome !== 'ok') return void this.parts.cluster.queue.after(RETRY_MS, () => read(key));
        found.push(answers.filter(isElement).toSorted().join());
        if (found.length === RENAMED_KEYS.length) this.check(found);
      });
    for (const key of RENAMED_KEYS) read(key);
    return () => found.length === RENAMED_KEYS.length;
  }

  private send(client: SimClient): void {
    const { created } = this;
    const { rng } = this.parts;
    if (created === SETS.length) {
      return send(client, ['RENAMENX', rng.pick(RENAMED_KEYS), rng.pick(RENAMED_KEYS)], () => undefined);
    }
    send(client, ['SADD', RENAMED_KEYS[created], ...SETS[created]], ({ outcome }) => {
      if (outcome === 'ok') this.created = created + 1;
      this.mayHaveDuplicates ||= outcome === 'unknown';
    });
  }

  private check(found: readonly string[]): void {
    for (const [index, set] of SETS.slice(0, this.created).entries()) {
      const whole = found.filter((members) => members.includes(set.join())).length;
      if (whole === 0) this.parts.cluster.find(`renamed set ${index} is lost or incomplete`);
      if (whole > 1 && !this.mayHaveDuplicates) this.parts.cluster.find(`renamed set ${index} remains twice`);
    }
  }
}

function send(client: SimClient, words: readonly string[], onResult: (result: CommandResult) => void): void {
  client.send([{ words, steps: [], isCollection: true }], onResult);
}
