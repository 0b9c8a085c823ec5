/**
 * Nodes that are to become owners of partitions which this node leads. They get the groups' records as replicas do, and a copy
 * first; once they have everything, the coordinators hear of it and count them as owners. Nothing stops for that.
 */
import { encodeMoveFinished, type MoveProgress, NO_NODE, type RoutingTable } from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import type { Bus } from '#libs/foundation/ports';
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
  factors(): Iterable<number>;
}

export class Learners {
  /** By partition. */
  private readonly learners = new Map<number, Learner>();
  private routing: RoutingTable | undefined;

  constructor(private readonly parts: LearnersParts) {}

  /** Who learns the group; undefined where nobody does. */
  of(partition: number): string | undefined {
    return this.learners.get(partition)?.nodeId;
  }

  /** This node leads the partition, by a table that is new or since now. Answers whether somebody begins to learn, who should be told at once. */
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

  /** This node does not lead the partition any more. */
  end(partition: number): void {
    this.learners.delete(partition);
  }

  /** What each was sent to catch up: writes go on beside a copy that is stuck. */
  progress(): readonly MoveProgress[] {
    return Array.from(this.learners.values(), ({ partition, nodeId, groups }) => {
      const link = this.parts.links.links.get(nodeId)?.link;
      const bytesCopied = groups.reduce((bytes, group) => bytes + (link?.caughtUpBytes(group) ?? 0), 0);
      return { partition, bytesCopied };
    });
  }

  /** Tells the coordinators who has everything by now, until a table shows that it was heard. For the end of each turn. */
  report(nowMs: number): void {
    for (const learner of this.learners.values()) {
      const link = this.parts.links.links.get(learner.nodeId)?.link;
      if (nowMs - learner.reportedAtMs < REPEAT_MS || link === undefined) continue;
      if (!learner.groups.every((group) => link.hasCaughtUp(group))) continue;
      learner.reportedAtMs = nowMs;
      this.sendReport(learner);
    }
  }

  /** Its move was given up within the epoch. */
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
    // The table is the answer that counts.
    control.request(subject, report, REPEAT_MS, () => undefined);
  }
}
