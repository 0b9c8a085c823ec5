// Stores that are filled one after the other on a node that has room for one of them: what the earlier ones lend is given back
// to the process, or the node would take its limit once per store.
import { MemoryRig, storeOf } from '../memory/memory-rig.support.spec.js';

const MIB = 1024 * 1024;
const NODE_BYTES = 32 * MIB;
/** A sixteenth of the node's limit, see engine-options.ts. */
const SEGMENT_BYTES = 2 * MIB;
const STORES = [0, 1, 2, 3];
const ENTRIES = 30_000;
const VALUE_BYTES = 1000;

describe('stores that lend memory to each other', () => {
  it('take little more from the process than the node may use, one after the other', () => {
    const rig = new MemoryRig(
      STORES.map((id) => storeOf('general', {}, id)),
      { nodeMemoryBytes: NODE_BYTES },
    );
    const segmentBytes = (): number => STORES.reduce((sum, id) => sum + rig.store(id).engine.stats().segmentBytes, 0);
    for (const id of STORES) {
      expect(rig.fill(ENTRIES, VALUE_BYTES, 'k', id)).toEqual([]);
      rig.wait(500);
      expect(segmentBytes()).toBeLessThanOrEqual(NODE_BYTES * (7 / 6) + STORES.length * 2.25 * SEGMENT_BYTES);
    }
    expect(rig.host.nodeStores.memory.usedBytes).toBeGreaterThan(NODE_BYTES * 0.8);
  });
});
