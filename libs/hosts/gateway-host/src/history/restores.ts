/**
 * Runs RESTORE-TO and UNDO over all partitions, without a time limit. It first checks that every partition's history reaches
 * back far enough, and changes nothing if one does not. After a later error, repeating the command completes it.
 */
import { databasesOf } from '#libs/control/cluster';
import {
  inParallel,
  type GroupsOutcome,
  type Procedure,
  type RestoreMode,
  type RestoreOutcome,
  type RestoreRequest,
  type RestoreTimes,
  settled,
  type ShardFacts,
} from '#libs/commands';
import { errorText, type Task, waitFor } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { NodeClient } from '../change-feed/node-client.js';
import type { GatewayBase } from '../context/gateway-base.js';
import { GroupUndoer } from './group-undoer.js';
import { type PartitionWork, RestoreSteps, TRIMMED } from './restore-steps.js';
import { type PieceResult, RestoreTally } from './restore-tally.js';
import { GapFinder } from './undo-gaps.js';
import { UndoGroups } from './undo-groups.js';
import { UndoRoom } from './undo-room.js';

/** The number of partitions that are restored concurrently. A piece spends most of its time waiting for the disk. */
const PARALLEL = 16;
/** The refusal of a store whose history is off. Tiered stores and nodes without persistence have no values in a log. */
const HISTORY_OFF = / begins one$/;
const FROM_LOG =
  "Recently deleted keys are still in the log: 'hypercache backup --from-log <data folder>' lists the deletions and with --at saves the keys, " +
  "and 'hypercache restore --missing' puts them back";

export class Restores {
  /** The restores and undos that are running, apart from dry runs. */
  count = 0;

  constructor(private readonly parts: GatewayBase) {}

  *run(procedure: Procedure, request: RestoreRequest): Task<RestoreOutcome> {
    this.count += Number(!request.isDryRun);
    try {
      return yield* new RestoreJob(this.parts, procedure, request).run();
    } finally {
      this.count -= Number(!request.isDryRun);
    }
  }
}

class RestoreJob {
  private readonly tally: RestoreTally;
  private readonly steps: RestoreSteps;
  private readonly groups: UndoGroups;
  private readonly room: UndoRoom;
  /** Set for an undo of whole changes: the name under which it stages keys. */
  private readonly whole: string | undefined;
  /** By partition, as of the check. */
  private readonly facts: (ShardFacts | undefined)[] = [];
  private ungroupedMs = 0;
  private times: RestoreTimes = { atMs: 0, untilMs: 0 };

  constructor(
    private readonly parts: GatewayBase,
    private readonly procedure: Procedure,
    private readonly request: RestoreRequest,
  ) {
    this.whole = request.undo?.isWhole === true ? `${parts.rng.nextU32()}-${parts.rng.nextU32()}` : undefined;
    this.groups = new UndoGroups(this.whole !== undefined);
    this.room = new UndoRoom(parts.routing, procedure.store.replicas);
    this.tally = new RestoreTally(request.isDryRun);
    this.steps = new RestoreSteps(procedure, parts.routing);
  }

  *run(): Task<RestoreOutcome> {
    const { request, tally } = this;
    const { database, monotonicMs } = this.procedure.caller;
    const beganAtMs = monotonicMs();
    const nowMs = yield* this.findTime();
    const times = request.times(nowMs);
    if (typeof times === 'string') throw new RespError(times);
    this.times = times;
    yield* this.check();
    // The check has waited for acknowledged transactions, and their last changes can be later than `nowMs`.
    if (request.undo !== undefined && times.untilMs >= nowMs)
      this.times = { ...times, untilMs: yield* this.findTime() };
    yield* this.through(request.isDryRun ? 'dryrun' : 'apply', database);
    const groups = request.undo && (yield* this.undoGroups());
    const { steps, facts, optionsFor } = this;
    const gaps = groups && (yield* new GapFinder({ steps, request, times: this.times, facts, optionsFor }).run());
    return {
      counts: tally.counts,
      keys: tally.keys,
      ...this.times,
      groups,
      gaps,
      tookMs: Math.round(monotonicMs() - beganAtMs),
    };
  }

  private *undoGroups(): Task<GroupsOutcome> {
    const { steps, tally, whole, room, optionsFor } = this;
    yield* this.examineOtherDatabases();
    const groups = this.groups.groupsWith(this.procedure.caller.database);
    const limits = this.parts.options.transactions;
    const { isDryRun } = this.request;
    yield* new GroupUndoer({ steps, atMs: this.times.atMs, whole, isDryRun, limits, room, optionsFor }).run(groups);
    for (const { members, reason } of groups) tally.addGroup(members, reason);
    return {
      splits: this.groups.splits(groups),
      ungroupedMs: this.ungroupedMs,
      whole: whole ? tally.groups : undefined,
    };
  }

  /** MOVE, SWAPDB and a SELECT in a transaction lead to other databases. Their keys change only as members of a group. */
  private *examineOtherDatabases(): Task {
    const { caller } = this.procedure;
    const withHistory = new Set(this.facts.flatMap((facts) => facts?.databases ?? []));
    const maySelect = (database: number): boolean =>
      caller.refusal([{ kind: 'command', name: 'select' }], true, database) === undefined;
    for (const examined = new Set([caller.database]); ;) {
      // A history outlasts a database that CONFIG SET has removed.
      const wanted = [...this.groups.wantedDatabases(withHistory)].filter(
        (each) => !examined.has(each) && each < databasesOf(this.parts.routing()?.table) && maySelect(each),
      );
      if (wanted.length === 0) return;
      const database = Math.max(...wanted);
      examined.add(database);
      yield* this.through('dryrun', database);
    }
  }

  /** Asks the storage nodes' clocks. */
  private findTime(): Task<number> {
    const ask = (done: (result: number | RespError) => void): void =>
      new NodeClient(this.parts).timeMs((nowMs) => done(nowMs ?? new RespError(errorText('CLUSTER_DOWN'))));
    return this.procedure.step({ repeats: 'always' }, () => waitFor(ask));
  }

  /** Throws the refusal of the partition whose history begins last, because all partitions accept its time. */
  private *check(): Task {
    const { steps, facts } = this;
    const firstMs = (error: RespError): number => Number(TRIMMED.exec(error.message)?.[1] ?? 0);
    let trimmed: RespError | undefined;
    yield* this.inPartitions('check', this.procedure.caller.database, function* (work) {
      const error = yield* settled(steps.run(work, (piece) => (facts[work.partition] = piece.facts)));
      if (error === undefined) return;
      if (firstMs(error) === 0) throw HISTORY_OFF.test(error.message) ? withLogHint(error) : error;
      if (trimmed === undefined || firstMs(error) > firstMs(trimmed)) trimmed = error;
    });
    if (trimmed !== undefined) throw withLogHint(trimmed);
  }

  private through(mode: RestoreMode, database: number): Task {
    return this.inPartitions(mode, database, (work) => this.steps.run(work, (piece) => this.take(work, piece)));
  }

  private take({ partition, database }: PartitionWork, { counts, named, facts }: PieceResult): void {
    const { groups, tally } = this;
    const others = named.filter((each) => !(groups.isMember(each) && groups.addMember(each, partition, database)));
    if (facts !== undefined) this.room.note(partition, facts.roomBytes);
    if (database !== this.procedure.caller.database) return;
    tally.addCounts(counts);
    this.ungroupedMs = Math.max(this.ungroupedMs, facts?.ungroupedMs ?? 0);
    for (const each of others) {
      if (groups.isMember(each)) {
        tally.addGroup([each], 'too-large');
        continue;
      }
      groups.addSingle(each);
      if (each.effect === 'conflict') tally.add(each.effect, each.key);
      else tally.name(each.effect, each.key);
    }
  }

  private inPartitions(mode: RestoreMode, database: number, run: (work: PartitionWork) => Task): Task {
    const { pattern, into } = this.request;
    const work = { mode, database, into, atMs: this.times.atMs, pattern };
    return inParallel(this.parts.routing()?.partitionCount ?? 0, PARALLEL, (partition) =>
      run({ ...work, partition, options: this.optionsFor(partition) }),
    );
  }

  private readonly optionsFor = (partition: number, isByKey = false): string[] => {
    const { undo } = this.request;
    const options = this.tally.namesChanges ? ['NAMED'] : [];
    if (undo === undefined) return options;
    const began = this.facts[partition]?.moment;
    options.push('FROM', String(this.times.atMs), 'UNTIL', String(this.times.untilMs), ...undo.authors, 'DETAILS');
    if (began !== undefined) options.push('BEGAN', `${began.ms}-${began.sequence}`);
    if (undo.isForced) options.push('FORCE');
    if (this.whole !== undefined && !isByKey) options.push('GROUP', this.whole);
    return options;
  };
}

function withLogHint({ message }: RespError): RespError {
  return new RespError(`${message}. ${FROM_LOG}`);
}
