/**
 * Tracks which storage nodes have a full disk, and what follows for the groups that this node leads.
 *
 * A full minority does not stop writes: it logs their records until its reserve is exhausted, and then falls behind. A full
 * majority does, so that it stays in sync and keeps the space to start an epoch.
 *
 * The nodes report to each other directly, because the coordinators' disks may be full too. Safety does not depend on the reports.
 */
import { decodeDiskReport, type DiskStats, encodeDiskReport, type RoutingTable } from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import type { NodeStores } from '../node/node-stores.js';
import { ledPartitions } from './replica-lags.js';

const REPORT_INTERVAL_MS = 500;
/** A report expires, because the one that ends it may be lost. */
const REPORT_LIFETIME_MS = 3_000;

export interface FullOwnersParts {
  readonly nodeId: string;
  readonly stores: NodeStores;
  readonly durability: { readonly disk: DiskStats | undefined };
  publish(report: Uint8Array): void;
}

export class FullOwners {
  /** By node id, including this node's. Only members of the table are kept. */
  private readonly full = new Map<string, { readonly isExhausted: boolean; readonly atMs: number }>();
  private readonly stalledGroups = new Set<number>();
  private routing: RoutingTable | undefined;

  constructor(private readonly parts: FullOwnersParts) {}

  /** Whether the group can commit nothing, because every majority of its live owners has an exhausted one. */
  isStalled(group: number): boolean {
    return this.stalledGroups.size > 0 && this.stalledGroups.has(group);
  }

  follow(routing: RoutingTable): void {
    this.routing = routing;
    this.judge();
  }

  /** Throws DecodeError. */
  onReport(payload: Uint8Array, nowMs: number): void {
    const { nodeId, disk } = decodeDiskReport(payload);
    const isPeer = nodeId !== this.parts.nodeId && this.routing?.nodes.some((node) => node.nodeId === nodeId) === true;
    if (isPeer) this.note(nodeId, disk, nowMs);
  }

  tick(nowMs: number): void {
    this.report(nowMs);
    for (const [nodeId, { atMs }] of this.full) {
      if (nowMs - atMs < REPORT_LIFETIME_MS) continue;
      this.full.delete(nodeId);
      this.judge();
    }
  }

  /** Publishes the state of this node's disk if it has changed or is due again. */
  report(nowMs: number): void {
    const { nodeId, durability } = this.parts;
    const { disk } = durability;
    const isDue = nowMs - (this.full.get(nodeId)?.atMs ?? nowMs) >= REPORT_INTERVAL_MS;
    if (disk === undefined || (!isDue && this.isKnown(nodeId, disk))) return;
    this.note(nodeId, disk, nowMs);
    this.parts.publish(encodeDiskReport({ nodeId, disk }));
  }

  private isKnown(nodeId: string, { isFull, isExhausted }: DiskStats): boolean {
    return this.full.get(nodeId)?.isExhausted === (isFull ? isExhausted : undefined);
  }

  private note(nodeId: string, disk: DiskStats, atMs: number): void {
    const isKnown = this.isKnown(nodeId, disk);
    if (disk.isFull) this.full.set(nodeId, { isExhausted: disk.isExhausted, atMs });
    else this.full.delete(nodeId);
    if (!isKnown) this.judge();
  }

  private judge(): void {
    const { routing } = this;
    const { nodeId, stores } = this.parts;
    stores.fullGroups.clear();
    this.stalledGroups.clear();
    if (routing === undefined || this.full.size === 0) return;
    for (const partition of ledPartitions(routing, nodeId)) {
      for (const factor of stores.factorsInUse()) this.judgeGroup(routing, partition, factor);
    }
  }

  private judgeGroup(routing: RoutingTable, partition: number, factor: number): void {
    const { stores } = this.parts;
    const owners = routing.table.partitions[partition].owners.slice(0, factor);
    if (owners.length < 2) return;
    const live = owners.filter((node) => routing.reachable[node] === 1).map((node) => routing.nodes[node].nodeId);
    const full = live.filter((id) => this.full.has(id)).length;
    const exhausted = live.filter((id) => this.full.get(id)?.isExhausted === true).length;
    const isMajority = (count: number): boolean => 2 * count > owners.length;
    const isNeeded = (count: number): boolean => isMajority(live.length) && !isMajority(live.length - count);
    const group = groupOf(partition, factor);
    // An `available` store continues without a majority, as it would if the full owners were down.
    if (isMajority(full) || (stores.isSafe(factor) && isNeeded(full))) stores.fullGroups.add(group);
    if (isNeeded(exhausted)) this.stalledGroups.add(group);
  }
}
