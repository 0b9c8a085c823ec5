/** How far this node's own log has what it wrote as a primary: as an owner it counts like the others, once its log has a record. */
import { GroupLists, type RecordRuns } from '#libs/durability/replication';
import type { GroupLeadership } from './group-leadership.js';
import type { ReplicatedLog } from './replicated-log.js';

/** Lists of turns whose records the log does not have yet; what comes beyond is noted in one more, until there are fewer. */
const MAX_TURNS = 4_096;

export class OwnProgress {
  /** By turn, the last record of each group. */
  private readonly turns: GroupLists;
  private count = 0;

  constructor(
    groupCount: number,
    private readonly nodeId: string,
    private readonly leadership: GroupLeadership,
    private readonly log: ReplicatedLog,
  ) {
    this.turns = new GroupLists(groupCount);
  }

  /** What a turn has brought, before the log is given it. */
  note(runs: RecordRuns): void {
    const { turns, leadership } = this;
    for (let run = 0; run < runs.count; run++) {
      const group = runs.groups[run];
      if (group >= 0 && leadership.tracker.leads(group)) turns.note(group, runs.lasts[run]);
    }
  }

  /** The log has been given what was noted; calls back once it has it. */
  endTurn(onDurable: () => void): void {
    const { turns } = this;
    if (turns.openLength === 0 || turns.lists >= MAX_TURNS) return;
    turns.close();
    this.count++;
    this.askLog(onDurable);
  }

  /** Where the log has failed since it was asked, it is asked again: it may have everything by now. */
  tick(onDurable: () => void): void {
    if (this.turns.lists > 0) this.askLog(onDurable);
  }

  private askLog(onDurable: () => void): void {
    const turn = this.count;
    this.log.whenDurable(() => {
      this.acknowledgeTo(turn);
      onDurable();
    });
  }

  private acknowledgeTo(turn: number): void {
    const { turns, leadership, nodeId } = this;
    while (turns.lists > this.count - turn) {
      for (let i = 0; i < turns.oldestLength; i++) {
        leadership.acknowledged(turns.oldestGroup(i), nodeId, turns.oldestNumber(i));
      }
      turns.shift();
    }
  }
}
