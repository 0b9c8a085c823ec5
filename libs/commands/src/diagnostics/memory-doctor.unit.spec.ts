import type { NodeMemory } from './diagnostics.js';
import { memoryReport } from './memory-doctor.js';

const MIB = 2 ** 20;
const node = (nodeId: string, more: Partial<NodeMemory> = {}): NodeMemory => ({
  nodeId,
  usedBytes: 100 * MIB,
  limitBytes: 1000 * MIB,
  residentBytes: 200 * MIB,
  keys: 1,
  servedKeys: 1,
  stores: [],
  ...more,
});

describe('MEMORY DOCTOR', () => {
  it.each<[Partial<NodeMemory>, RegExp]>([
    [{}, /^No memory problems/],
    [{ limitBytes: 105 * MIB }, /^s2: the stores use 100.0 MiB of the node's 105.0 MiB/],
    [{ stores: [{ name: 'a', usedBytes: MIB, limitBytes: MIB }] }, /^s2: the store "a" uses 1.0 MiB of 1.0 MiB/],
    [{ stores: [{ name: 'a', usedBytes: MIB, limitBytes: 0 }] }, /^No memory problems/],
    [{ residentBytes: 900 * MIB }, /^s2: 900.0 MiB are resident/],
    [{ usedBytes: 300 * MIB }, /^s2: it holds 300.0 MiB, the other nodes 100.0 MiB/],
  ])('reports on %j', (more, expected) => {
    expect(memoryReport([node('s1'), node('s2', more)])).toMatch(expected);
  });

  it('does not call a cluster healthy without figures', () => {
    expect(memoryReport([])).toMatch(/^No storage node/);
  });
});
