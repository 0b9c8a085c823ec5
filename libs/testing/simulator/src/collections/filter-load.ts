/**
 * A client that adds items to Bloom filters. A filter must contain every item whose add was acknowledged. One filter starts
 * packed and scales, and the other is large from the start.
 */
import { gatewayName } from '../cluster-settings.js';
import type { SimClient } from '../sim-client.js';
import type { RenameLoadParts } from './rename-load.js';

const CAPACITIES = { 'scaling-filter': 20, 'large-filter': 50_000 };
/** So low that a lost item is not mistaken for a false positive. */
const ERROR_RATE = '0.000001';
const MAX_ADDED = 4;
const RETRY_MS = 20;

export const FILTER_KEYS = Object.keys(CAPACITIES) as (keyof typeof CAPACITIES)[];

export class FilterLoad {
  private client: SimClient | undefined;
  private offered = 0;
  private readonly acknowledged = new Map<string, string[]>(FILTER_KEYS.map((key) => [key, []]));

  constructor(private readonly parts: RenameLoadParts) {}

  get hasUnanswered(): boolean {
    return (this.client?.pending ?? 0) > 0;
  }

  get addedCount(): number {
    return [...this.acknowledged.values()].reduce((sum, items) => sum + items.length, 0);
  }

  start(): void {
    const { cluster, rng, isOn } = this.parts;
    if (!isOn()) return;
    if (this.client?.isOpen !== true) {
      this.client = cluster.connect(gatewayName(rng.below(cluster.settings.gateways)));
    }
    if (this.client?.isOpen === true && !this.hasUnanswered) this.add(this.client);
    cluster.queue.after(rng.between(5, 60), () => this.start());
  }

  /** Looks up every acknowledged item. The returned function reports whether all replies have arrived. */
  verify(client: SimClient): () => boolean {
    const { cluster } = this.parts;
    const unread = new Map([...this.acknowledged].filter(([, items]) => items.length > 0));
    const read = (key: string, items: readonly string[]): void =>
      client.send([{ words: ['BF.MEXISTS', key, ...items], steps: [], keepsReply: true }], ({ reply }) => {
        if (!Array.isArray(reply)) return void cluster.queue.after(RETRY_MS, () => read(key, items));
        const lost = items.find((_, index) => reply[index] !== 1);
        if (lost !== undefined) cluster.find(`${key} has lost the item ${lost}`);
        unread.delete(key);
      });
    for (const [key, items] of unread) read(key, items);
    return () => unread.size === 0;
  }

  private add(client: SimClient): void {
    const { rng } = this.parts;
    const key = rng.pick(FILTER_KEYS);
    const items = Array.from({ length: 1 + rng.below(MAX_ADDED) }, () => `item-${this.offered++}`);
    const words = ['BF.INSERT', key, 'CAPACITY', `${CAPACITIES[key]}`, 'ERROR', ERROR_RATE, 'ITEMS', ...items];
    client.send([{ words, steps: [], isCollection: true }], ({ outcome }) => {
      if (outcome === 'ok') this.acknowledged.get(key)!.push(...items);
    });
  }
}
