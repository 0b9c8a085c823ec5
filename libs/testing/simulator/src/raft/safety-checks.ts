/**
 * The safety properties of a Raft group (thesis fig. 3.2, and more). They are checked after every step of every node,
 * against everything that all nodes have done so far. The checks observe nodes from outside and share no code with
 * them.
 */
import { crc32 } from '#libs/foundation/kernel';
import type { Configuration, Entry, HardState, Message, RaftNode, RaftStatus } from '#libs/control/raft';

/** The checked view of a member: either the node itself or its driver. */
export type ObservedNode = Pick<RaftNode, 'status' | 'counters' | 'termAt'>;

export class SafetyViolation extends Error {
  override readonly name = 'SafetyViolation';
}

export function must(condition: boolean, what: string): asserts condition {
  if (!condition) throw new SafetyViolation(what);
}

/** The observed state of one incarnation of a node. */
interface Incarnation {
  readonly node: ObservedNode;
  status: RaftStatus;
  elections: number;
  /** The pre-votes granted to the node, by the term that it would begin. */
  readonly consents: Map<number, Set<number>>;
  asked: boolean;
}

interface KnownEntry {
  readonly prevTerm: number;
  readonly hash: number;
}

interface CommittedEntry {
  readonly term: number;
  /** The term of the leader that committed the entry. */
  readonly commitTerm: number;
}

/** The log that a member's disk has acknowledged. */
export interface DurableLog {
  readonly snapshot: { readonly index: number };
  readonly firstIndex: number;
  readonly lastIndex: number;
  term(index: number): number | undefined;
}

/** An entry's key combines its index (below this value) and its term (above). */
const INDEX_RANGE = 2 ** 26;

export class SafetyChecks {
  /** Reads that were answered. */
  reads = 0;
  private readonly incarnations = new Map<number, Incarnation>();
  private readonly leaders = new Map<number, number>();
  private readonly entries = new Map<number, KnownEntry>();
  private readonly committed: CommittedEntry[] = [{ term: 0, commitTerm: 0 }];
  private readonly states: number[] = [0];
  private readonly promises = new Map<number, HardState>();
  private readonly readFloors = new Map<number, number>();

  /**
   * `durableOf` returns the log on a member's disk, or the log that the member acknowledged to the leader of a term.
   */
  constructor(private readonly durableOf: (id: number, term: number) => DurableLog | undefined) {}

  /** Called for a group that begins with a snapshot at index 1 in term 1. */
  beginAfterSnapshot(): void {
    this.committed.push({ term: 1, commitTerm: 1 });
  }

  /** The term of a committed entry. */
  committedTerm(index: number): number | undefined {
    return this.committed[index]?.term;
  }

  get maxCommitted(): number {
    return this.committed.length - 1;
  }

  /**
   * Called when a node starts from its disk. Its earlier promises and its durable committed entries must still be
   * there.
   */
  onStart(node: ObservedNode, before: DurableLog | undefined, after: DurableLog): void {
    const { status } = node;
    if (before !== undefined) this.checkRecovered(status.id, before, after);
    const promise = this.promises.get(status.id);
    if (promise !== undefined) {
      must(status.term >= promise.term, `${status.id}: term ${status.term} after ${promise.term} over a restart`);
      const isKept = status.term > promise.term || promise.vote === 0 || status.vote === promise.vote;
      must(isKept, `${status.id}: vote for ${promise.vote} in term ${promise.term} is lost over a restart`);
    }
    this.incarnations.set(status.id, { node, status, elections: 0, consents: new Map(), asked: false });
  }

  private checkRecovered(id: number, before: DurableLog, after: DurableLog): void {
    const kept = after.snapshot.index;
    must(kept >= before.snapshot.index, `${id}: snapshot ${before.snapshot.index} is lost over a restart`);
    const last = Math.min(before.lastIndex, this.maxCommitted);
    for (let index = Math.max(kept + 1, before.firstIndex); index <= last; index++) {
      const { term } = this.committed[index];
      if (before.term(index) !== term) continue;
      must(after.term(index) === term, `${id}: the durable and committed entry ${index} is lost over a restart`);
    }
  }

  /** Called when a member's disk and id are permanently lost. */
  forget(id: number): void {
    this.incarnations.delete(id);
    this.promises.delete(id);
  }

  /** Called when the node sends messages, which bind it to this hard state. */
  onPromise(node: ObservedNode, promise: HardState): void {
    this.promises.set(node.status.id, promise);
  }

  /** Called before a message is delivered to a node. */
  onDelivery(message: Message): void {
    const incarnation = this.incarnations.get(message.to);
    if (incarnation === undefined) return;
    incarnation.asked = message.type === 'timeout-now';
    if (message.type !== 'vote-reply' || !message.pre || !message.granted) return;
    const consents = incarnation.consents.get(message.term) ?? new Set();
    incarnation.consents.set(message.term, consents.add(message.from));
  }

  /** Called after each step of a node. */
  check(node: ObservedNode): void {
    const now = node.status;
    const incarnation = this.incarnations.get(now.id) as Incarnation;
    const before = incarnation.status;
    incarnation.status = now;
    this.checkTermAndVote(before, now);
    this.checkConsent(incarnation, now);
    must(now.commit >= before.commit, `${now.id}: commit index falls from ${before.commit} to ${now.commit}`);
    must(now.applied >= before.applied, `${now.id}: applied index falls from ${before.applied} to ${now.applied}`);
    must(now.applied <= now.commit && now.commit <= now.lastIndex, `${now.id}: indexes out of order`);
    this.checkCommitted(node, before.commit, now);
    if (now.role === 'leader' && (before.role !== 'leader' || before.term !== now.term)) this.checkLeader(node, now);
    must(node.counters.contradictions === 0, `${now.id}: a message contradicts what it knows`);
  }

  /** Log matching, by induction: an entry of one index and term is the same everywhere, and so is the one before it. */
  checkEntries(node: ObservedNode, entries: readonly Entry[]): void {
    for (const { index, term, data, type } of entries) {
      const prevTerm = node.termAt(index - 1);
      if (node.termAt(index) !== term || prevTerm === undefined) continue;
      const hash = crc32(data) ^ type;
      const key = term * INDEX_RANGE + index;
      const known = this.entries.get(key);
      if (known === undefined) this.entries.set(key, { prevTerm, hash });
      else
        must(known.prevTerm === prevTerm && known.hash === hash, `log matching: two entries ${index} of term ${term}`);
    }
  }

  /** State machine safety: after the same entry all machines are in the same state. */
  checkState(id: number, index: number, state: number): void {
    const known = this.states[index];
    if (known === undefined) this.states[index] = state;
    else must(known === state, `${id}: another state after entry ${index} than elsewhere`);
  }

  onReadAsked(context: number): void {
    this.readFloors.set(context, this.maxCommitted);
  }

  /** A read must see everything that was committed when it was requested. */
  onReadAnswered(id: number, context: number, index: number): void {
    const floor = this.readFloors.get(context) as number;
    this.readFloors.delete(context);
    this.reads++;
    must(index >= floor, `${id}: stale read at ${index}, ${floor} was committed before`);
  }

  private checkTermAndVote(before: RaftStatus, now: RaftStatus): void {
    must(now.term >= before.term, `${now.id}: term falls from ${before.term} to ${now.term}`);
    const isSame = now.term > before.term || before.vote === 0 || now.vote === before.vote;
    must(isSame, `${now.id}: second vote in term ${now.term}`);
    if (now.role !== 'leader') return;
    const leader = this.leaders.get(now.term) ?? now.id;
    must(leader === now.id, `election safety: ${leader} and ${now.id} lead term ${now.term}`);
    this.leaders.set(now.term, now.id);
  }

  /** An election needs the pre-votes of a quorum, unless the leader requested it. */
  private checkConsent(incarnation: Incarnation, now: RaftStatus): void {
    const { elections } = incarnation.node.counters;
    if (elections === incarnation.elections) return;
    must(elections === incarnation.elections + 1, `${now.id}: two elections in one step`);
    incarnation.elections = elections;
    const consents = incarnation.consents.get(now.term) ?? new Set();
    consents.add(now.id);
    const agrees = (id: number): boolean => consents.has(id);
    must(
      incarnation.asked || isQuorum(now.configuration, agrees),
      `${now.id}: begins term ${now.term} without a pre-vote`,
    );
  }

  private checkCommitted(node: ObservedNode, from: number, now: RaftStatus): void {
    for (let index = from + 1; index <= now.commit; index++) {
      const term = node.termAt(index);
      const known = this.committed[index];
      if (term === undefined) continue;
      if (known !== undefined) {
        must(known.term === term, `${now.id}: entry ${index} is of term ${term}, ${known.term} was committed`);
        continue;
      }
      must(index === this.committed.length, `${now.id}: entry ${index} is committed before those before it`);
      this.committed.push({ term, commitTerm: now.term });
      this.checkDurable(now, index, term);
      for (const { node: other, status } of this.incarnations.values()) {
        if (status.role === 'leader' && status.term > now.term) this.checkHas(other, status, index, term);
      }
    }
  }

  /** A committed entry is on the disks of a quorum. */
  private checkDurable({ id, configuration, term: leaderTerm }: RaftStatus, index: number, term: number): void {
    const has = (member: number): boolean => {
      const log = this.durableOf(member, leaderTerm);
      return log !== undefined && (log.term(index) === term || log.snapshot.index >= index);
    };
    must(isQuorum(configuration, has), `${id}: entry ${index} is committed and not durable on a quorum`);
  }

  /** Leader completeness: an entry committed in one term is in the log of every later leader. */
  private checkLeader(node: ObservedNode, now: RaftStatus): void {
    for (let index = Math.max(now.firstIndex, 1); index < this.committed.length; index++) {
      const { term, commitTerm } = this.committed[index];
      if (commitTerm < now.term) this.checkHas(node, now, index, term);
    }
  }

  private checkHas(node: ObservedNode, { id, term: leads, firstIndex }: RaftStatus, index: number, term: number): void {
    const isThere = index < firstIndex || node.termAt(index) === term;
    must(
      isThere,
      `leader completeness: ${id} leads term ${leads} without the committed entry ${index} of term ${term}`,
    );
  }
}

function isQuorum({ voters, outgoing }: Configuration, has: (id: number) => boolean): boolean {
  const isMajority = (set: readonly number[]): boolean => set.filter(has).length > set.length / 2;
  return isMajority(voters) && (outgoing.length === 0 || isMajority(outgoing));
}
