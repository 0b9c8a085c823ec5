import { EventReader } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';
import { Backlog } from './backlog.js';
import { groupOf } from './group.js';
import { endOfFitting } from './record-cut.js';
import { encode, joined, PARTITIONS, positionsIn, run } from './records.support.spec.js';

const GROUP = groupOf(1, 3);

describe('a read of joined records', () => {
  const bytes = encode([...joined(run(GROUP, 1, 1, 3)), ...run(GROUP, 1, 4), ...joined(run(GROUP, 1, 5, 7))]);
  const recordBytes = bytes.length / 7;

  it.each([
    [1, true, 3],
    [2, false, 0],
    [3, false, 3],
    [4, true, 4],
    [6, true, 4],
    [7, true, 7],
  ])('with space for %i records (at least one: %s) takes %i', (space, takesOne, taken) => {
    const end = endOfFitting(new EventReader(), bytes, 0, bytes.length, space * recordBytes, takesOne);
    expect(end / recordBytes).toBe(taken);
  });

  it('gets large ones from the backlog whole, in memory that later records do not overwrite', () => {
    const large = (from: number) =>
      encode(joined(run(GROUP, 1, from, from + 4)).map((record) => ({ ...record, bytes: BOUNDS.largeBytes / 4 })));
    const backlog = new Backlog(PARTITIONS, 2 * BOUNDS.largeBytes);
    const append = (records: Uint8Array) => backlog.append(records, 0, records.length, 1_000, 0);
    append(large(2));
    const pieces: Uint8Array[] = [];
    const outcome = backlog.read(GROUP, { epoch: 1, sequence: 1 }, 100, (records, offset, length) => {
      pieces.push(records.subarray(offset, offset + length));
    });
    append(large(7));
    expect(outcome).toBe('read');
    expect(pieces.map((piece) => positionsIn(piece))).toEqual([positionsIn(large(2))]);
  });
});
