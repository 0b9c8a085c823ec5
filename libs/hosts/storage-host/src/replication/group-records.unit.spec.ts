import { ManualTime } from '#libs/testing/test-ports';
import { Backlog, GroupPositions, type LoggedStart, type TailStart } from '#libs/durability/replication';
import { NO_LOG } from '../persistence/durability.js';
import { GroupRecords } from './group-records.js';

const GROUP = 2;
const LAST = { epoch: 5, sequence: 27 };

/** The backlog begins at time 1000 with the group's record 27, and the log returns `start`. */
function recordsWith(start: LoggedStart | undefined): { readonly backlog: Backlog; find(wallMs: number): TailStart } {
  const backlog = new Backlog(1);
  const durability = {
    ...NO_LOG,
    findTail: (_group: number, _wallMs: number, done: (found: typeof start) => void) => done(start),
  };
  const records = new GroupRecords(backlog, durability, new ManualTime(), () => undefined);
  const positions = new GroupPositions(1);
  positions.set(GROUP, LAST.epoch, LAST.sequence);
  records.begin(positions, 1_000);
  const find = (wallMs: number): TailStart => {
    let found: TailStart | undefined;
    records.find(GROUP, wallMs, (answer) => (found = answer));
    return found as TailStart;
  };
  return { backlog, find };
}

describe("the start of a group's records", () => {
  it('is its last record if the log has had none of the group since', () => {
    const { find } = recordsWith({ after: undefined, wholeFromMs: 300 });
    expect(find(500)).toEqual({ after: LAST, wholeFromMs: 0 });
    expect(find(200)).toEqual({ after: LAST, wholeFromMs: 300 });
  });

  it.each([
    ['is found once they are', 50, { after: LAST, wholeFromMs: 0 }],
    ['is reported as lost if they are never', Infinity, { after: { epoch: 5, sequence: 28 }, wholeFromMs: 2_000 }],
  ])('that the backlog could not keep %s written', (_, writtenMs, expected) => {
    const [backlog, time] = [new Backlog(1, 64), new ManualTime()];
    const writtenAtMs = time.monotonicMs() + writtenMs;
    const findTail = (_group, _wallMs, done) =>
      done(
        time.monotonicMs() >= writtenAtMs ? { after: LAST, wholeFromMs: 0 } : { after: undefined, wholeFromMs: 300 },
      );
    const records = new GroupRecords(backlog, { ...NO_LOG, findTail }, time, () => undefined);
    backlog.begin(GROUP, LAST.epoch, LAST.sequence, 1_000);
    const run = {
      groups: [GROUP],
      offsets: [0],
      ends: [100],
      epochs: [5],
      firsts: [28],
      lasts: [28],
      epochBefore: () => 5,
    };
    records.add({ ...run, batchCount: 1, firstRuns: [0], endOf: () => 1, wallMs: [2_000], logicals: [0] });
    const found = [];
    records.find(GROUP, 1_500, (start) => found.push(start));
    time.advance(5_000);
    expect(found).toEqual([expected]);
  });

  it.each([0, 300])('is unknown if the log, whole from %i, has only records that arrived during a snapshot', (ms) => {
    const after = { epoch: 5, sequence: 25 };
    const { backlog, find } = recordsWith({ after, wholeFromMs: ms });
    backlog.noteSnapshot(GROUP, 900);
    expect(find(500)).toEqual({ after, wholeFromMs: 900 });
    expect(find(901)).toEqual({ after, wholeFromMs: ms });
  });

  it('is unknown if a snapshot has arrived that the log does not have yet', () => {
    const { backlog, find } = recordsWith({ after: undefined, wholeFromMs: 300 });
    backlog.begin(GROUP, LAST.epoch, LAST.sequence, 900);
    backlog.noteSnapshot(GROUP, 900);
    expect(find(500)).toEqual({ after: LAST, wholeFromMs: 900 });
    expect(find(901)).toEqual({ after: LAST, wholeFromMs: 0 });
  });
});
