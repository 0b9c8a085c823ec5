/**
 * Finds out how much of what this node has decided other primaries know by now (own-growth.ts), in rounds: one is over when they
 * have taken all frames that there were when it began. So nothing is counted by record, nor asked on the wire.
 */
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import type { NodeStores } from '../node/node-stores.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { NodeLinks } from './node-links.js';

/** What others have not taken by then they may not take for long, since they have no memory left, say: it is not waited for. */
const PATIENCE_MS = 5_000;

export class GrowthRounds {
  /** Other nodes that lead partitions. What is not sent to them they do not have to know. */
  private readonly primaries = new Set<string>();
  private bounded: readonly StoreShards[] = [];
  /** By node, up to which frame it has to have everything; empty between rounds. */
  private readonly awaited = new Map<string, number>();
  private begunAtMs = 0;

  constructor(
    private readonly nodeId: string,
    private readonly stores: NodeStores,
    private readonly links: NodeLinks,
  ) {}

  follow({ table }: RoutingTable): void {
    const { primaries } = this;
    primaries.clear();
    for (const { primary } of table.partitions) if (primary !== NO_NODE) primaries.add(table.nodes[primary].nodeId);
    primaries.delete(this.nodeId);
    const stores = [...this.stores.byId.values()];
    for (const { growth, definition, factor } of stores) {
      const mayBeStuck = definition.policy === 'noeviction' || definition.evictionScope === 'volatile';
      growth.others = mayBeStuck ? Math.min(factor - 1, primaries.size) : 0;
    }
    this.bounded = stores.filter(({ growth }) => growth.others > 0);
  }

  /** What the turn has brought is in frames, and others may have answered. */
  endTurn(nowMs: number): void {
    if (this.bounded.length === 0 || this.isAwaited(nowMs)) return;
    let isAsked = false;
    for (const { growth } of this.bounded) {
      growth.confirm();
      if (growth.ask()) isAsked = true;
    }
    if (!isAsked) return;
    this.begunAtMs = nowMs;
    for (const { peer, link } of this.links.links.values()) {
      if (this.primaries.has(peer)) this.awaited.set(peer, link.lastFrame);
    }
  }

  /** Whether the round under way is not over. */
  private isAwaited(nowMs: number): boolean {
    const { awaited, primaries, links } = this;
    if (awaited.size === 0) return false;
    if (nowMs - this.begunAtMs < PATIENCE_MS) {
      // What a group lacks here others have decided without this node's knowledge, as when it hears of a new store last.
      if (this.stores.positions.incomplete.includes(1)) return true;
      for (const [peer, frame] of awaited) {
        const link = links.links.get(peer)?.link;
        if (link !== undefined && primaries.has(peer) && !link.hasTaken(frame)) return true;
      }
    }
    awaited.clear();
    return false;
  }
}
