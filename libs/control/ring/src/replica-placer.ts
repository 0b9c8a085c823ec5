/** Decides which nodes hold a copy of which partition. */
import { Replicas } from './replicas.js';
import { Exchange } from './exchange.js';
import type { HashRing } from './hash-ring.js';
import type { Shares } from './shares.js';
import type { Zones } from './zones.js';

type Roundable = Pick<Shares, 'floors' | 'rounded'>;

export class ReplicaPlacer {
  private readonly replicas: Replicas;
  private readonly quotas: Int32Array;
  private readonly exchange: Exchange;

  constructor(
    private readonly ring: HashRing,
    /** By partition: its place on the ring. */
    private readonly positions: Uint32Array,
    private readonly zones: Zones,
    shares: Roundable,
    previous: readonly (readonly number[])[],
  ) {
    this.replicas = new Replicas(zones, previous);
    this.dropExcess(shares);
    this.quotas = shares.rounded(this.replicas.loads);
    this.exchange = new Exchange(this.replicas, this.quotas);
  }

  /** By partition: its owners, those that stay first. */
  run(): number[][] {
    const { owners } = this.replicas;
    const order = Array.from(this.positions.keys()).toSorted((a, b) => this.positions[a] - this.positions[b] || a - b);
    for (const partition of order) while (this.addNearest(partition));
    // Nobody who has too many gets any meanwhile.
    this.replicas.heldByNode().forEach((held, node) => this.shed(node, held));
    for (const partition of order) {
      while (owners[partition].length < this.zones.replicas) {
        if (!this.exchange.addTo(partition)) this.addAnywhere(partition);
      }
    }
    for (let node = 0; node < this.quotas.length; node++) {
      while (this.replicas.loads[node] > this.quotas[node] && this.exchange.relieve(node));
    }
    return owners;
  }

  /** Gives up copies that are one too many of a partition or of a zone: of those the node's with most above its share. */
  private dropExcess(shares: Roundable): void {
    const { owners, loads } = this.replicas;
    const { zoneOf, caps, replicas } = this.zones;
    const surplus = (node: number): number => loads[node] - shares.floors[node];
    const dropOne = (partition: number, among: readonly number[]): void => {
      const worst = among.reduce((most, node) => (surplus(node) > surplus(most) ? node : most));
      this.replicas.take(partition, worst);
    };
    owners.forEach((own, partition) => {
      for (const zone of new Set(own.map((node) => zoneOf[node]))) {
        // A zone without any weight gives its copies up one by one, each to a node that is known.
        if (caps[zone] === 0) continue;
        for (;;) {
          const inZone = own.filter((node) => zoneOf[node] === zone);
          if (inZone.length <= caps[zone]) break;
          dropOne(partition, inZone);
        }
      }
      while (own.length > replicas) dropOne(partition, own);
    });
  }

  /** To the first node of the partition's walk that has room; false where it has its owners, or no node has. */
  private addNearest(partition: number): boolean {
    if (this.replicas.owners[partition].length >= this.zones.replicas) return false;
    const node = this.nearestWithCapacity(partition, -1);
    if (node >= 0) this.replicas.give(partition, node);
    return node >= 0;
  }

  private nearestWithCapacity(partition: number, giver: number): number {
    const { replicas, quotas } = this;
    return this.ring.walk(
      this.positions[partition],
      (node) => replicas.loads[node] < quotas[node] && replicas.mayHold(partition, node, giver),
    );
  }

  /** Hands on what exceeds a node's quota, the partitions farthest from it first. */
  private shed(giver: number, held: readonly number[]): void {
    const { replicas, quotas } = this;
    if (replicas.loads[giver] <= quotas[giver]) return;
    const distances = new Float64Array(this.positions.length);
    for (const partition of held) distances[partition] = this.ring.distanceTo(this.positions[partition], giver);
    for (const partition of held.toSorted((a, b) => distances[b] - distances[a] || a - b)) {
      if (replicas.loads[giver] <= quotas[giver]) return;
      const taker = this.nearestWithCapacity(partition, giver);
      if (taker < 0) continue;
      replicas.take(partition, giver);
      replicas.give(partition, taker);
    }
  }

  /** The last resort: a partition gets its owners, if need be beyond a quota or a zone's part. */
  private addAnywhere(partition: number): void {
    const { replicas, quotas } = this;
    const others = Array.from(quotas.keys()).filter((node) => !replicas.owners[partition].includes(node));
    const excess = (node: number): number =>
      replicas.loads[node] - quotas[node] + (replicas.mayHold(partition, node, -1) ? 0 : this.positions.length);
    this.exchange.give(
      partition,
      others.reduce((best, node) => (excess(node) < excess(best) ? node : best)),
    );
  }
}
