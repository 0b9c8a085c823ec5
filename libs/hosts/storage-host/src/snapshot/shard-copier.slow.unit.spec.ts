import { storeFromPreset } from '#libs/control/cluster';
import { EventBatch, EventReader } from '#libs/data/events';
import { SnapshotPosition, ShardCopier } from './shard-copier.js';
import { StorageBench } from '../storage-bench.support.spec.js';

const MIB = 1024 * 1024;
const STEP_BYTES = 32 * 1024;

/** Returns what all chunks of a shard's snapshot contain, by key. */
function copied(usesZeroCopy: boolean, values: ReadonlyMap<string, number>): Map<string, number> {
  const bench = new StorageBench(1);
  // This limit gives segments of 32 MiB, which values of up to half that size share.
  bench.stores = [{ id: 0, ...storeFromPreset('general', { name: 'default', memoryLimitBytes: 1024 * MIB }) }];
  const host = bench.node('s1');
  bench.publishTable();
  const gateway = bench.gateway('s1');
  for (const [key, length] of values) {
    gateway.call(['set', key, 'x'.repeat(length - 1)]);
    // APPEND re-encodes the entry into the store's own memory.
    gateway.call(['append', key, 'y']);
  }
  const records = new EventBatch();
  const copier = new ShardCopier(records, STEP_BYTES, usesZeroCopy);
  const position = new SnapshotPosition(0, []);
  const found = new Map<string, number>();
  const reader = new EventReader();
  while (copier.collect(position, [...host.stores.values()])) {
    const { writer } = records;
    const bytes = Buffer.concat([writer.buffer.subarray(0, writer.length), writer.zeroCopyPiece]);
    reader.open(bytes, 0, bytes.length);
    while (reader.advance()) {
      const text = Buffer.from(bytes.subarray(reader.bodyOffset, reader.bodyOffset + 64)).toString('latin1');
      const key = [...values.keys()].find((each) => text.includes(each));
      if (key !== undefined) found.set(key, reader.bodyLength);
    }
  }
  return found;
}

describe('ShardCopier', () => {
  it.each([true, false])('copies values of all lengths, wherever they are stored (zero copy: %s)', (usesZeroCopy) => {
    const values = new Map([
      ['short-', 100],
      ['in-a-shared-segment-', 5 * MIB],
      ['another-one-', 15 * MIB],
      ['in-a-segment-of-its-own-', 20 * MIB],
    ]);
    const found = copied(usesZeroCopy, values);
    for (const [key, length] of values) expect(found.get(key)).toBeGreaterThanOrEqual(length);
  });
});
