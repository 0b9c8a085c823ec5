import { mock } from 'node:test';
import { loadConfig, type Role } from '../index.js';
import { advisedMemoryBytes, fittingNodeLimitBytes } from './memory-advice.js';

const MIB = 2 ** 20;

function warningsIn(containerMib: number, role: Role, nodeLimit = '0'): readonly string[] {
  const constrained = mock.method(process, 'constrainedMemory', () => containerMib * MIB);
  try {
    return loadConfig({ argv: [], env: { HC_NODE_MEMORY_LIMIT: nodeLimit }, role }).origin.warnings;
  } finally {
    constrained.mock.restore();
  }
}

describe('the memory advice', () => {
  it.each(['storage-node', 'standalone'] as const)('is a warning of a %s in a smaller container', (role) => {
    expect(warningsIn(712, role, '512mb')).toEqual([
      'memory.node_limit: with 512mb for its stores, this process may need 998mb, but the machine or container has 712mb. ' +
        'It may be killed when the stores are full: add memory, or lower the limit to 267mb',
    ]);
    expect(warningsIn(998, role, '512mb')).toEqual([]);
  });

  it('covers the default limit', () => {
    expect(warningsIn(1024, 'storage-node')).toEqual([expect.stringMatching(/with 614mb .* to 534mb$/)]);
    expect(warningsIn(256, 'storage-node')).toEqual([expect.stringMatching(/add memory$/)]);
    expect(warningsIn(1334, 'storage-node')).toEqual([]);
  });

  it.each(['gateway', 'coordinator'] as const)('does not apply to a %s', (role) => {
    expect(warningsIn(512, role)).toEqual([]);
  });

  it('suggests the largest limit that fits', () => {
    for (let bytes = 402 * MIB; bytes < 4096 * MIB; bytes += 5.5 * MIB) {
      expect(advisedMemoryBytes(fittingNodeLimitBytes(bytes))).toBeLessThanOrEqual(bytes);
      expect(advisedMemoryBytes(fittingNodeLimitBytes(bytes) + MIB)).toBeGreaterThan(bytes);
    }
  });
});
