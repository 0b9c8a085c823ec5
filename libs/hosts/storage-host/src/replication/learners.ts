/**
 * Tracks the nodes that are to become owners of partitions that this node leads. A learner gets a snapshot and then
 * records, like a replica. Once it has caught up, that is reported to the coordinators, which make it an owner.
 * Operations continue throughout.
 */
import { encodeMoveFinished, type MoveProgress, NO_NODE, type RoutingTable } from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import type { Bus } from '#libs/foundation/ports';
import type { MoveTraces } from '../tracing/move-traces.js';
import { learnerOf } from './group-roles.js';
import type { NodeLinks } from './node-links.js';

const REPEAT_MS = 500;

interface Learner {
  readonly partition: number;
  readonly epoch: number;
  readonly moveId: number;
  readonly nodeId: string;
  readonly groups: readonly number[];
  reportedAtMs: number;
}

export interface LearnersParts {
  readonly control: Bus;
  readonly subject: string;
  readonly nodeId: string;
  readonly incarnation: number;
  readonly links: NodeLinks;
  readonly moveTraces: MoveTraces;
  factors(): Iterable<number>;
}

export class Learners {
  /** By partition. */
  private readonly learners = new Map<number, Learner>();
  private routing: RoutingTable | undefined;

  constructor(private readonly parts: LearnersParts) {}

  get isEmpty(): boolean {
    return this.learners.size === 0;
  }

  /** Returns the partition's learner, if any. */
  of(partition: number): string | undefined {
    return this.learners.get(partition)?.nodeId;
  }

  /**
   * Call this with a new table, or when this node starts to lead the partition. Returns true if a new learner was
   * added, which should be contacted at once.
   */
  follow(routing: RoutingTable, partition: number): boolean {
    this.routing = routing;
    const { movingTo, moveId, epoch } = routing.table.partitions[partition];
    const known = this.learners.get(partition);
    if (known?.moveId === moveId && known.epoch === epoch) return false;
    if (known?.epoch === epoch) this.dismiss(known);
    this.learners.delete(partition);
    if (movingTo === NO_NODE) return false;
    const nodeId = routing.nodes[movingTo].nodeId;
    const factors = [...this.parts.factors()].filter((factor) => learnerOf(routing, partition, factor) !== undefined);
    const groups = factors.map((factor) => groupOf(partition, factor));
    const { link } = this.parts.links.to(nodeId);
    for (const group of groups) link.add(group, epoch, 'now');
    this.learners.set(partition, { partition, epoch, moveId, nodeId, groups, reportedAtMs: -Infinity });
    return true;
  }

  /** Call this when this node stops leading the partition. */
  end(partition: number): void {
    this.learners.delete(partition);
  }

  /** Counts only catch-up bytes, because live records keep flowing even if a snapshot is stuck. */
  progress(): readonly MoveProgress[] {
    return Array.from(this.learners.values(), (learner) => ({
      partition: learner.partition,
      bytesCopied: this.bytesCopiedTo(learner),
    }));
  }

  /** Reports caught-up learners to the coordinators until a table confirms it. Call this at the end of each turn. */
  report(nowMs: number): void {
    if (this.isEmpty) return;
    for (const learner of this.learners.values()) {
      const link = this.parts.links.links.get(learner.nodeId)?.link;
      if (nowMs - learner.reportedAtMs < REPEAT_MS || link === undefined) continue;
      if (!learner.groups.every((group) => link.hasCaughtUp(group))) continue;
      learner.reportedAtMs = nowMs;
      this.parts.moveTraces.onCopied(learner.partition, this.bytesCopiedTo(learner));
      this.sendReport(learner);
    }
  }

  private bytesCopiedTo({ nodeId, groups }: Learner): number {
    const link = this.parts.links.links.get(nodeId)?.link;
    return groups.reduce((bytes, group) => bytes + (link?.caughtUpBytes(group) ?? 0), 0);
  }

  /** Removes a learner whose move was aborted within the epoch. */
  private dismiss({ nodeId, groups }: Learner): void {
    for (const group of groups) this.parts.links.links.get(nodeId)?.link.remove(group);
  }

  private sendReport({ partition, epoch, moveId, nodeId: target }: Learner): void {
    const { routing } = this;
    const { control, subject, nodeId: source, incarnation } = this.parts;
    const index = routing?.nodeIndexOf(target) ?? NO_NODE;
    if (routing === undefined || index === NO_NODE) return;
    const report = encodeMoveFinished({
      clusterId: routing.table.clusterId,
      partition,
      epoch,
      source,
      target,
      moveId,
      incarnation,
      targetIncarnation: routing.nodes[index].incarnation,
      ok: true,
      reason: '',
    });
    // The reply is ignored: only a new table confirms the report.
    control.request(subject, report, REPEAT_MS, () => undefined);
  }
}
