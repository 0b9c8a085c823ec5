import { denseIndex, denseLength, groupOf, GROUPS_PER_PARTITION } from './group.js';

describe('denseIndex', () => {
  it.each([1, 16, 33, 256, 16_384])('gives each group of %i partitions a place of its own', (partitions) => {
    const groupCount = partitions * GROUPS_PER_PARTITION;
    const indexes = Array.from({ length: groupCount }, (_, group) => denseIndex(group));
    expect(new Set(indexes.filter((index) => index >= 0 && index < denseLength(groupCount))).size).toBe(groupCount);
  });

  it('puts the groups of one factor next to each other', () => {
    expect(denseIndex(groupOf(63, 3)) - denseIndex(groupOf(32, 3))).toBe(31);
  });
});
