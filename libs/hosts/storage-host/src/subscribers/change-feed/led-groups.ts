/** The groups that this node leads, as those who follow changes see them: their records, and how far these are committed. */
import {
  groupOf,
  type TailOutcome,
  type TailRead,
  type TailStart,
  type TailVisitor,
} from '#libs/durability/replication';
import type { GroupLeadership } from '../../replication/group-leadership.js';
import type { PeerRecords } from '../../replication/peer-records.js';
import type { GroupRecords } from '../../replication/group-records.js';
import type { UnkeptTurns } from './unkept-turns.js';

export interface LedGroupsParts {
  readonly leadership: GroupLeadership;
  readonly records: GroupRecords;
  /** What they have that is no more here. */
  readonly peers: PeerRecords;
  /** What a node that has no fellow owner yet has written, and may still lose. */
  readonly unkept: UnkeptTurns;
  readonly partitionCount: number;
}

export class LedGroups {
  constructor(private readonly parts: LedGroupsParts) {}

  /** Grows whenever this node begins or ceases to lead a group. */
  get generation(): number {
    return this.parts.leadership.generation;
  }

  /** The same of one group. */
  generationOf(group: number): number {
    return this.parts.leadership.generations[group];
  }

  /** Those of stores with so many copies. */
  of(factor: number): readonly number[] {
    const { leadership, partitionCount } = this.parts;
    const groups = Array.from({ length: partitionCount }, (_, partition) => groupOf(partition, factor));
    return groups.filter((group) => leadership.node.isServing(group));
  }

  /** Whether nobody else can have led the group until now. */
  isSure(group: number): boolean {
    return this.parts.leadership.isSure(group);
  }

  /** The group's last record. */
  lastOf(group: number): number {
    return this.parts.records.lastOf(group);
  }

  /** Of the group's records that happened at that time, up to which one they are committed. */
  committedOf(group: number, wallMs: number, logical: number): number {
    const { leadership, unkept } = this.parts;
    if (!leadership.isAlone(group)) return leadership.tracker.committed[group];
    return unkept.isKept(wallMs, logical) ? Infinity : 0;
  }

  /** Where the group's records begin that happened since that millisecond. `isSure`: no owner who is away may have earlier ones. */
  find(group: number, wallMs: number, done: (start: TailStart, isSure: boolean) => void): void {
    const { records, peers } = this.parts;
    records.find(group, wallMs, (start) => {
      const isWhole = start.wholeFromMs === 0 || start.wholeFromMs < wallMs;
      if (isWhole || start.after.epoch === 0) return done(start, true);
      peers.find(group, wallMs, start.after, (found, isSure) =>
        done(found !== undefined && found.wholeFromMs < start.wholeFromMs ? found : start, isSure),
      );
    });
  }

  read(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void {
    const { records, peers } = this.parts;
    let hasGiven = false;
    const give: TailVisitor = (...batch) => {
      hasGiven = true;
      visit(...batch);
    };
    records.read(read, give, (outcome) => {
      if (outcome === 'read' || hasGiven) done('read');
      else peers.read(read, visit, done);
    });
  }
}
