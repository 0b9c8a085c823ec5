/** Reads the committed changes of one group, piece by piece, in the order of their ids. */
import { type ChangeExtractor, type ChangeId, idBefore, laterId } from '#libs/data/change-feed';
import { factorOf, partitionOf, type TailStart, type TailVisitor } from '#libs/durability/replication';
import type { ChangeSource, FoundChanges } from './found-changes.js';
import type { LedGroups } from './led-groups.js';

export class GroupLane implements ChangeSource {
  waiting = 0;
  /** Nothing more of what there is can be had at the moment. */
  isHeldUp = false;
  /** No change up to here is still to be read. */
  private readTo: ChangeId;
  private epoch: number;
  private sequence: number;

  constructor(
    readonly group: number,
    start: TailStart,
    from: ChangeId,
    private readonly groups: LedGroups,
    private readonly extractor: ChangeExtractor,
  ) {
    ({ epoch: this.epoch, sequence: this.sequence } = start.after);
    this.readTo = from;
    extractor.restart(partitionOf(group), factorOf(group));
  }

  get hasMore(): boolean {
    return this.sequence < this.groups.lastOf(this.group);
  }

  /** No change up to here is still to be read, or to come; `closed`: whatever happens from now on is later than that. */
  horizon(closed: ChangeId): ChangeId {
    return this.hasMore ? this.readTo : laterId(this.readTo, closed);
  }

  /** Finds what follows and is committed; answers false where that is no more. */
  read(maxBytes: number, found: FoundChanges, done: (isThere: boolean) => void): void {
    const { groups, group, epoch, sequence } = this;
    let isOver = false;
    const visit: TailVisitor = (records, offset, length, wallMs, logical) => {
      if (!isOver) isOver = !this.take(records, offset, length, wallMs, logical, found);
    };
    groups.read({ group, after: { epoch, sequence }, maxBytes, request: 0 }, visit, (outcome) => {
      this.isHeldUp = this.sequence === sequence;
      done(outcome === 'read');
    });
  }

  /** Records of one time; false where some of them are not committed. */
  private take(
    records: Uint8Array,
    offset: number,
    length: number,
    wallMs: number,
    logical: number,
    found: FoundChanges,
  ): boolean {
    const { extractor } = this;
    const { writer } = found;
    const from = writer.length;
    const until = this.groups.committedOf(this.group, wallMs, logical);
    if (extractor.extract(records, offset, length, wallMs, logical, writer, until) > 0) found.add(this, from);
    const { lastEpoch, lastSequence, isCut } = extractor;
    if (lastSequence === 0) this.readTo = laterId(this.readTo, idBefore(wallMs, logical));
    else {
      this.epoch = lastEpoch;
      this.sequence = lastSequence;
      this.readTo = laterId(this.readTo, extractor.lastId);
    }
    return !isCut;
  }
}
