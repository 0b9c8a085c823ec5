import { Backlog, GroupPositions, type LoggedStart, type TailStart } from '#libs/durability/replication';
import { NO_LOG } from '../persistence/durability.js';
import { GroupRecords } from './group-records.js';

const GROUP = 2;
const LAST = { epoch: 5, sequence: 27 };

/** Memory begins at 1000 with the group's record 27; the log tells `start`. */
function recordsWith(start: LoggedStart | undefined): { readonly backlog: Backlog; find(wallMs: number): TailStart } {
  const backlog = new Backlog(1);
  const durability = {
    ...NO_LOG,
    findTail: (_group: number, _wallMs: number, done: (found: typeof start) => void) => done(start),
  };
  const records = new GroupRecords(backlog, durability, () => undefined);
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

describe('where the records of a group begin', () => {
  it('is its last one where the log has had none of it since', () => {
    const { find } = recordsWith({ after: undefined, wholeFromMs: 300 });
    expect(find(500)).toEqual({ after: LAST, wholeFromMs: 0 });
    expect(find(200)).toEqual({ after: LAST, wholeFromMs: 300 });
  });

  it('is not known where a copy has come since that the log does not have yet', () => {
    const { backlog, find } = recordsWith({ after: undefined, wholeFromMs: 300 });
    backlog.begin(GROUP, LAST.epoch, LAST.sequence, 900);
    backlog.noteSnapshot(GROUP, 900);
    expect(find(500)).toEqual({ after: LAST, wholeFromMs: 900 });
    expect(find(901)).toEqual({ after: LAST, wholeFromMs: 0 });
  });
});
