/** Undoes the keys of a group, all or none of them. */
import { inParallel, type KeptReason, type NamedKey, type RestoreMode, STAGED_KEY_CHANGED } from '#libs/commands';
import { encodePair } from '#libs/data/events';
import { latin1Bytes, latin1Text, type Task } from '#libs/foundation/kernel';
import type { Words } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { failedItemOf } from '#libs/protocol/wire';
import { patternOfKey, type RestoreSteps } from './restore-steps.js';
import { allowsSteps, type KeyGroup, type Member, reasonOf } from './undo-groups.js';
import type { UndoRoom } from './undo-room.js';

const PARALLEL = 64;
/** What a key counts for in its transaction, besides its name and value. */
const KEY_OVERHEAD_BYTES = 512;
/** A node can stage twice this much. */
const MAX_GROUP_BYTES = 128 * 1024 * 1024;
/** Groups with more keys, or with more than their part of the size limit, are undone one at a time. */
const SMALL_GROUP_KEYS = 16;
/** A group is a conflict after this many commits have found a key changed. A real change shows in the second attempt. */
const MAX_ATTEMPTS = 8;
/** A node keeps a staged value for this long. */
const MAX_STAGING_MS = 120_000;

export interface GroupUndoerParts {
  readonly steps: RestoreSteps;
  readonly atMs: number;
  /** Set for an undo of whole changes: the name under which it stages keys. */
  readonly whole: string | undefined;
  readonly isDryRun: boolean;
  /** The limits of one transaction. */
  readonly limits: { readonly maxBytes: number; readonly maxQueuedCommands: number };
  readonly room: UndoRoom;
  /** With `isByKey`, the node changes a key without waiting for the other keys of its transactions. */
  optionsFor(partition: number, isByKey?: boolean): readonly string[];
}

export class GroupUndoer {
  /** The groups that exceed the limits of a transaction. */
  private readonly oversized = new Set<KeyGroup>();

  constructor(private readonly parts: GroupUndoerParts) {}

  /** Gives a reason to each group that stays as it is. */
  *run(groups: readonly KeyGroup[]): Task {
    const { whole, isDryRun, limits, room } = this.parts;
    const maxBytes = whole === undefined ? Infinity : Math.min(limits.maxBytes, MAX_GROUP_BYTES);
    const [small, large]: KeyGroup[][] = [[], []];
    for (const group of groups) {
      const { members } = group;
      const size = members.reduce((sum, { key, bytes }) => sum + KEY_OVERHEAD_BYTES + key.length + bytes, 0);
      const commandCount = whole === undefined ? 0 : this.commandsFor(members, whole).length;
      if (size > maxBytes || commandCount > limits.maxQueuedCommands) {
        this.oversized.add(group);
        if (!allowsSteps(members)) group.reason = 'too-large';
      }
      if (whole !== undefined && group.reason === undefined && !room.take(members)) group.reason = 'no-memory';
      if (isDryRun || group.reason !== undefined || members.every(({ effect }) => effect === 'left')) continue;
      const isLarge = whole !== undefined && (members.length > SMALL_GROUP_KEYS || size > maxBytes / PARALLEL);
      (isLarge ? large : small).push(group);
    }
    yield* inParallel(small.length, PARALLEL, (index) => this.undo(small[index], 2));
    for (const group of large) yield* this.undo(group, PARALLEL);
  }

  private *undo(group: KeyGroup, width: number): Task {
    const { whole, steps } = this.parts;
    const { members } = group;
    if (whole !== undefined && !this.oversized.has(group)) {
      // After a commit whose outcome is unknown, staging finds nothing left to do, or the next commit fails.
      group.reason = yield* steps.procedure.step({ repeats: 'always' }, () => this.atOnce(members, whole, width));
      if (group.reason !== 'too-large' || !allowsSteps(members)) return;
    }
    group.reason = yield* this.byKey(members, width);
  }

  private *atOnce(members: readonly Member[], name: string, width: number): Task<KeptReason | undefined> {
    const { monotonicMs } = this.parts.steps.procedure.caller;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const endMs = monotonicMs() + MAX_STAGING_MS;
      const found = new Set<KeptReason | 'same' | 'ready'>();
      yield* inParallel(members.length, width, (index) => this.stage(members[index], found));
      const reason = [...found].find((each) => each !== 'same' && each !== 'ready');
      if (reason !== undefined || !found.has('ready')) return reason;
      const error = yield* this.commit(members, name);
      if (error === undefined) return undefined;
      if (error.includes('transactions.max_')) return 'too-large';
      if (error.startsWith('OOM')) return 'no-memory';
      if (error !== STAGED_KEY_CHANGED) throw new RespError(error);
      if (monotonicMs() > endMs) return 'too-large';
    }
    return 'conflict';
  }

  private *stage(member: Member, found: Set<KeptReason | 'same' | 'ready'>): Task {
    const named = yield* this.ask('stage', member, this.parts.optionsFor(member.partition));
    // A new primary may select other changes, because it has dated them itself.
    const hasSameChanges =
      named?.links?.changeIds.length === member.idBytes && named.partners.length === member.partners.length;
    found.add(hasSameChanges ? (reasonOf(named, true) ?? (named.effect === 'left' ? 'same' : 'ready')) : 'conflict');
  }

  /** Returns the commands between MULTI and EXEC. */
  private commandsFor(members: readonly Member[], name: string): Words[] {
    const { caller, store } = this.parts.steps.procedure;
    const commands: Words[] = [];
    members.forEach(({ database, key }, index) => {
      if (database !== (members[index - 1] ?? caller).database) commands.push(['SELECT', store.name, String(database)]);
      commands.push(['HC.UNDOKEY', key, name]);
    });
    return commands;
  }

  /** Returns the first error. */
  private *commit(members: readonly Member[], name: string): Task<string | undefined> {
    const { steps } = this.parts;
    const { caller } = steps.procedure;
    const commands: Words[] = [['CLIENT', 'CAPA', 'ABORT-ON-ERROR'], ['MULTI'], ...this.commandsFor(members, name)];
    steps.procedure.check();
    const connection = caller.connect();
    try {
      const replies = yield* connection.send([...commands, [...steps.levelFor(members[0].partition), 'EXEC']]);
      const error = replies.flat().find((reply) => reply instanceof RespError)?.message;
      return error && (failedItemOf(error)?.error ?? error);
    } finally {
      connection.close();
    }
  }

  /**
   * Keys are stored before any is deleted, so that an interruption loses no value. If a write gets ahead of one key's undo,
   * the others are changed back. Unlike a transaction, this has no size limit.
   */
  private *byKey(members: readonly Member[], width: number): Task<KeptReason | undefined> {
    const { atMs, optionsFor } = this.parts;
    const [stored, deleted] = ['set', 'deleted'].map((wanted) => members.filter(({ effect }) => effect === wanted));
    const changed = [...stored, ...deleted];
    const undo = (i: number, filter: readonly string[]): Task<NamedKey | undefined> => {
      // Each change names its neighbours in a ring, so that these changes too are undone together.
      const pair = encodePair(changed.at(i - 1) as Member, changed[(i + 1) % changed.length]);
      return this.ask('apply', changed[i], [...filter, 'PAIRS', latin1Text(pair, 0, pair.length), 'NAMED']);
    };
    const undone: number[] = [];
    let hasConflict = false;
    function* undoUnlessConflict(i: number): Task {
      if (hasConflict) return;
      const named = yield* undo(i, optionsFor(changed[i].partition, true));
      if (named === undefined || reasonOf(named, false) === undefined) undone.push(i);
      else hasConflict = true;
    }
    yield* inParallel(stored.length, width, undoUnlessConflict);
    yield* inParallel(deleted.length, width, (i) => undoUnlessConflict(stored.length + i));
    if (!hasConflict) return undefined;
    for (const phase of [undone.filter((i) => i >= stored.length), undone.filter((i) => i < stored.length)])
      yield* inParallel(phase.length, width, function* (at) {
        yield* undo(phase[at], ['FROM', String(atMs), 'OWN']);
      });
    return 'conflict';
  }

  private *ask(
    mode: RestoreMode,
    { partition, database, key }: Member,
    options: readonly string[],
  ): Task<NamedKey | undefined> {
    const { steps, atMs } = this.parts;
    const pattern = latin1Bytes(patternOfKey(latin1Text(key, 0, key.length)));
    let found: NamedKey | undefined;
    yield* steps.run(
      { mode, partition, database, atMs, pattern, options },
      ({ named }) => (found = named.at(0) ?? found),
    );
    return found;
  }
}
