/**
 * Determines how much of this node's growth the other primaries have received (own-growth.ts). It works in rounds: a
 * round ends when they have received all frames that existed when it began. So it needs no per-record counting and no
 * extra messages.
 */
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import type { DeadlineExtensions } from '#libs/hosts/cluster-member';
import type { NodeStores } from '../node/node-stores.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { NodeLinks } from './node-links.js';

/**
 * The timeout of a round. A primary that has not accepted the frames by then may not do so for long, for example for
 * lack of memory.
 */
const ROUND_TIMEOUT_MS = 5_000;

export class GrowthRounds {
  /** The other nodes that lead partitions. They need to know only the records that are sent to them. */
  private readonly primaries = new Set<string>();
  private bounded: readonly StoreShards[] = [];
  /** By node, the last frame that it must receive in this round. Empty between rounds. */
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
    for (const { growth, definition, factor, tier } of stores) {
      const mayBeStuck = definition.policy === 'noeviction' || definition.evictionScope === 'volatile';
      growth.others = mayBeStuck && tier === undefined ? Math.min(factor - 1, primaries.size) : 0;
    }
    this.bounded = stores.filter(({ growth }) => growth.others > 0);
  }

  get isInRound(): boolean {
    return this.awaited.size > 0;
  }

  /** Call this once the turn's records are in frames, or when acknowledgements may have arrived. */
  endTurn(nowMs: number, extensions: DeadlineExtensions): void {
    if (this.bounded.length === 0 || this.isAwaited(nowMs - extensions.extensionMs(nowMs))) return;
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

  /** Whether a round is still in progress. */
  private isAwaited(nowMs: number): boolean {
    const { awaited, primaries, links } = this;
    if (awaited.size === 0) return false;
    if (nowMs - this.begunAtMs < ROUND_TIMEOUT_MS) {
      // An incomplete group lacks writes of other primaries, for example if this node was the last to learn of a new
      // store.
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
