/**
 * Finds the keys that must be undone together: those that a move has paired and, for UNDO WHOLE, those that share a change id.
 * They may be on different nodes, so the nodes first only report them. A group is undone only if it is closed: each partner
 * of a member is a member, and under WHOLE the members hold every record of their changes.
 */
import type { KeptReason, KeyEffect, NamedKey } from '#libs/commands';
import { CHANGE_ID_BYTES, changeNameAt, type DatabaseKey, divisorAt, SeenShare } from '#libs/data/events';
import { nameOfKey } from '#libs/data/history';

/** Keys beyond this are left alone. Each key and partner counts for its name and `KEY_OVERHEAD_BYTES`. */
const MAX_BYTES = 256 * 1024 * 1024;
const KEY_OVERHEAD_BYTES = 256;
const MAX_CHANGES = 1_000_000;

export interface Member extends DatabaseKey {
  readonly partition: number;
  readonly effect: KeyEffect;
  readonly partners: readonly DatabaseKey[];
  readonly bytes: number;
  readonly growthBytes: number;
  readonly idBytes: number;
  readonly isAbsent: boolean;
  /** Without WHOLE, the changes that it is a part of. */
  readonly changes: Change[];
  reason: KeptReason | undefined;
  /** Another member of its group. One member has none. */
  parent: Member | undefined;
}

export interface KeyGroup {
  readonly members: Member[];
  /** Set if the group must stay as it is. */
  reason: KeptReason | undefined;
}

/** A transaction or script. */
interface Change {
  readonly seen: SeenShare;
  readonly member: Member | undefined;
  isUndone: boolean;
  isKept: boolean;
}

export class UndoGroups {
  private readonly byName = new Map<string, Member>();
  private readonly changes = new Map<string, Change>();
  private readonly partnerDatabases = new Set<number>();
  private bytes = 0;

  constructor(private readonly isWhole: boolean) {}

  /** Whether the node has left the key to be undone with its group. */
  isMember({ partners, links }: NamedKey): boolean {
    return partners.length > 0 || (this.isWhole && links !== undefined);
  }

  /** Returns false if there are too many. */
  addMember(named: NamedKey, partition: number, database: number): boolean {
    const { key, effect, partners, links } = named;
    if (this.bytes > MAX_BYTES) return false;
    const member: Member = {
      key,
      effect,
      partners,
      partition,
      database,
      bytes: links?.bytes ?? 0,
      growthBytes: links?.growthBytes ?? 0,
      idBytes: links?.changeIds.length ?? 0,
      isAbsent: links?.isAbsent === true,
      changes: [],
      reason: reasonOf(named, this.isWhole),
      parent: undefined,
    };
    this.byName.set(nameOfKey(member), member);
    this.bytes += this.isWhole ? 0 : member.idBytes;
    for (const each of [member, ...partners]) {
      this.bytes += KEY_OVERHEAD_BYTES + each.key.length;
      this.partnerDatabases.add(each.database);
    }
    for (const change of this.changesOf(named, member)) {
      if (!this.isWhole && change !== undefined) member.changes.push(change);
      else if (change?.member !== undefined) join(member, change.member);
      else if (this.isWhole) member.reason = 'too-large';
    }
    return true;
  }

  /** Takes a key that its node has dealt with by itself. */
  addSingle(named: NamedKey): void {
    for (const change of this.changesOf(named, undefined)) if (change !== undefined) note(change, named.effect);
  }

  /** Returns the databases that may have further members. */
  wantedDatabases(withHistory: ReadonlySet<number>): ReadonlySet<number> {
    if (this.isWhole) for (const change of this.changes.values()) if (!change.seen.isComplete) return withHistory;
    return this.partnerDatabases;
  }

  /** Returns the groups that have a key in the database. */
  groupsWith(database: number): KeyGroup[] {
    const missing = this.bytes > MAX_BYTES ? 'too-large' : 'outside';
    const partnerNames = new Map<string, Set<string>>();
    for (const [name, { partners }] of this.byName)
      if (partners.length > 0) partnerNames.set(name, new Set(partners.map(nameOfKey)));
    for (const [name, partners] of partnerNames) {
      const member = this.byName.get(name) as Member;
      for (const partner of partners) {
        if (partnerNames.get(partner)?.has(name) === true) join(member, this.byName.get(partner) as Member);
        else member.reason ??= missing;
      }
    }
    if (this.isWhole)
      for (const change of this.changes.values()) if (!change.seen.isComplete) change.member!.reason ??= missing;
    const groups = new Map<Member, KeyGroup>();
    for (const member of this.byName.values()) {
      const group = groups.get(rootOf(member)) ?? { members: [], reason: undefined };
      groups.set(rootOf(member), group);
      group.members.push(member);
      // FORCE cures only conflicts, so any other reason says more.
      if (group.reason === undefined || group.reason === 'conflict') group.reason = member.reason ?? group.reason;
    }
    return [...groups.values()].filter(({ members }) => members.some((member) => member.database === database));
  }

  /** Counts the changes that were undone in part. The groups must have their final reasons. */
  splits(groups: readonly KeyGroup[]): number {
    for (const { members, reason } of groups)
      for (const { changes, effect } of members)
        for (const change of changes) note(change, reason === undefined || effect === 'left' ? effect : 'conflict');
    return [...this.changes.values()].filter((change) => change.isUndone && (change.isKept || !change.seen.isComplete))
      .length;
  }

  /** Counts the key's records for their changes. Undefined stands for a change that there is no room for. */
  private *changesOf({ links }: NamedKey, member: Member | undefined): Iterable<Change | undefined> {
    const { changes } = this;
    for (let at = 0; links !== undefined && at < links.changeIds.length; at += CHANGE_ID_BYTES) {
      const name = changeNameAt(links.changeIds, at);
      if (!changes.has(name) && changes.size < MAX_CHANGES)
        changes.set(name, { seen: new SeenShare(), member, isUndone: false, isKept: false });
      const change = changes.get(name);
      change?.seen.addRecord(divisorAt(links.changeIds, at));
      yield change;
    }
  }
}

/** A key that others have happened to give its target state still has their changes, so it is a conflict for WHOLE. */
export function reasonOf({ effect, links }: NamedKey, isWhole: boolean): KeptReason | undefined {
  if (isWhole && links?.isOverfull === true) return 'too-large';
  if (effect === 'skipped' || effect === 'conflict') return effect;
  return isWhole && links?.isContested === true ? 'conflict' : undefined;
}

/**
 * Whether a group that is too large for a transaction may be undone in steps. That holds if moves alone join its keys, and if
 * they have all been removed, as by a flush. In any other group, a concurrent write could leave a transfer half undone.
 */
export function allowsSteps(members: readonly Member[]): boolean {
  if (members.every(({ isAbsent }) => isAbsent)) return true;
  const byName = new Map(members.map((member) => [nameOfKey(member), member]));
  const joined = new Set([nameOfKey(members[0])]);
  for (const name of joined) for (const partner of byName.get(name)?.partners ?? []) joined.add(nameOfKey(partner));
  return joined.size === members.length;
}

function note(change: Change, effect: KeyEffect): void {
  change.isUndone ||= effect === 'set' || effect === 'deleted';
  change.isKept ||= effect === 'conflict' || effect === 'skipped';
}

function join(first: Member, second: Member): void {
  const [root, other] = [rootOf(first), rootOf(second)];
  if (root !== other) root.parent = other;
}

function rootOf(member: Member): Member {
  let root = member;
  while (root.parent !== undefined) root = root.parent = root.parent.parent ?? root.parent;
  return root;
}
