import fc from 'fast-check';
import { REPLICATION_BOUNDS } from './bounds.js';
import { CommitTracker } from './commit-tracker.js';
import { WAIT_LEVELS, WaitList, type WaitListener } from './wait-list.js';

const GROUPS = 2;
const SELF = 1;
const BOUNDS = { ...REPLICATION_BOUNDS, maxWaiting: 12, maxWaitingBytes: 100 };

interface Waiting {
  readonly group: number;
  readonly sequence: number;
  readonly level: number;
  readonly deadlineMs: number;
  readonly bytes: number;
  readonly token: number;
}

class RecordingListener implements WaitListener {
  reached: number[] = [];
  overdue: (readonly [number, number, number])[] = [];
  abandoned: number[] = [];
  onReached(token: number): void {
    this.reached.push(token);
  }
  onOverdue(token: number, reached: number, required: number): void {
    this.overdue.push([token, reached, required]);
  }
  onAbandoned(token: number): void {
    this.abandoned.push(token);
  }
  take(): readonly [number[], (readonly [number, number, number])[], number[]] {
    const { reached, overdue, abandoned } = this;
    this.reached = [];
    this.overdue = [];
    this.abandoned = [];
    return [reached, overdue, abandoned];
  }
}

const LEVEL = fc.constantFrom(WAIT_LEVELS.quorum, WAIT_LEVELS.all, ...[1, 2, 3, 99].map(WAIT_LEVELS.replicas));
const OPERATION = fc.oneof(
  { weight: 5, arbitrary: fc.tuple(fc.constant('add' as const), fc.integer({ min: 1, max: 20 }), LEVEL, fc.nat(60)) },
  {
    weight: 5,
    arbitrary: fc.tuple(
      fc.constant('acknowledge' as const),
      fc.integer({ min: 1, max: 20 }),
      fc.integer({ min: 1, max: 3 }),
      fc.constant(0),
    ),
  },
  { weight: 2, arbitrary: fc.tuple(fc.constant('expire' as const), fc.nat(15), fc.constant(0), fc.constant(0)) },
  { weight: 1, arbitrary: fc.tuple(fc.constant('abandon' as const), fc.constant(0), fc.constant(0), fc.constant(0)) },
);

function reachedBy(tracker: CommitTracker, { group, level }: Waiting): number {
  if (level === WAIT_LEVELS.quorum) return tracker.committed[group];
  return level === WAIT_LEVELS.all ? tracker.atAll(group) : tracker.atReplicas(group, level - 1);
}

function verdictOf(
  tracker: CommitTracker,
  { group, level, sequence, token }: Waiting,
): readonly [number, number, number] {
  const isReplicas = level > WAIT_LEVELS.all;
  const required = isReplicas ? level - 1 : level === WAIT_LEVELS.all ? 3 : 2;
  return [token, tracker.ownersWith(group, sequence, !isReplicas), required];
}

describe('WaitList', () => {
  it('agrees with a plain list for any sequence of waits', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(GROUPS - 1), OPERATION), { maxLength: 80 }), (operations) => {
        const tracker = new CommitTracker(GROUPS, SELF);
        const listener = new RecordingListener();
        const list = new WaitList(tracker, listener, BOUNDS);
        for (let group = 0; group < GROUPS; group++) tracker.lead(group, 1, [1, 2, 3], []);
        let model: Waiting[] = [];
        let nowMs = 0;
        let token = 0;
        /** Removes the matching waits from the model, in the order of their arrival. */
        const leave = (matches: (waiting: Waiting) => boolean): Waiting[] => {
          const leaving = model.filter(matches);
          model = model.filter((waiting) => !matches(waiting));
          return leaving;
        };
        for (const [group, [kind, a, b, c]] of operations) {
          if (kind === 'add') {
            const waiting = { group, sequence: a, level: b, deadlineMs: nowMs + c, bytes: c, token: ++token };
            const bytes = model.reduce((sum, other) => sum + other.bytes, 0);
            const hasCapacity =
              model.length < BOUNDS.maxWaiting && (model.length === 0 || bytes + c <= BOUNDS.maxWaitingBytes);
            expect(list.add(group, a, b, nowMs + c, c, token)).toBe(hasCapacity);
            if (hasCapacity) model.push(waiting);
          } else if (kind === 'acknowledge') {
            tracker.acknowledge(group, b, a);
            list.release();
            const reached = leave((waiting) => waiting.sequence <= reachedBy(tracker, waiting));
            expect(listener.take()).toEqual([reached.map((waiting) => waiting.token), [], []]);
          } else if (kind === 'expire') {
            nowMs += a;
            list.expire(nowMs);
            const [reached, overdue, abandoned] = listener.take();
            const expected = leave(({ deadlineMs }) => deadlineMs <= nowMs).map((waiting) =>
              verdictOf(tracker, waiting),
            );
            const byToken = (x: readonly number[], y: readonly number[]): number => x[0] - y[0];
            expect([reached, [...overdue].sort(byToken), abandoned]).toEqual([[], expected.sort(byToken), []]);
          } else {
            list.abandon(group);
            const gone = leave((waiting) => waiting.group === group);
            expect(listener.take()).toEqual([[], [], gone.map((waiting) => waiting.token)]);
          }
          expect(list.count).toBe(model.length);
          expect(list.bytes).toBe(model.reduce((sum, waiting) => sum + waiting.bytes, 0));
        }
      }),
    );
  });

  it('accepts one reply of any size, and then no more', () => {
    const listener = new RecordingListener();
    const list = new WaitList(new CommitTracker(GROUPS, SELF), listener, BOUNDS);
    expect(list.add(0, 1, WAIT_LEVELS.quorum, 10, 1_000, 1)).toBe(true);
    expect(list.add(0, 1, WAIT_LEVELS.quorum, 10, 1, 2)).toBe(false);
  });

  it('reports the reached and required counts', () => {
    const tracker = new CommitTracker(GROUPS, SELF);
    const listener = new RecordingListener();
    const list = new WaitList(tracker, listener, BOUNDS);
    tracker.lead(1, 1, [1, 2, 3], []);
    tracker.acknowledge(1, SELF, 5);
    list.add(1, 5, WAIT_LEVELS.quorum, 100, 1, 7);
    list.add(1, 5, WAIT_LEVELS.replicas(2), 100, 1, 8);
    list.release();
    list.expire(99);
    expect(listener.take()).toEqual([[], [], []]);
    list.expire(100);
    expect(listener.take()).toEqual([
      [],
      [
        [7, 1, 2],
        [8, 0, 2],
      ],
      [],
    ]);
  });

  it('rejects unknown levels', () => {
    const list = new WaitList(new CommitTracker(GROUPS, SELF), new RecordingListener(), BOUNDS);
    expect(() => list.add(0, 1, WAIT_LEVELS.replicas(8) + 1, 1, 1, 1)).toThrow('unknown level');
  });
});
