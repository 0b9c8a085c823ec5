// Starts the costliest kinds of specs first, so that no worker is left with a long file at the end. Within a kind, the order is
// Jest's own: by the timings of an earlier run, or by size in a fresh clone.
import { relative } from 'node:path';
import sequencer from '@jest/test-sequencer';
import { ROOT } from './paths.mjs';
import { isEndToEnd, isSlow } from './test-tiers.mjs';

export default class CostliestFirst extends (sequencer.default ?? sequencer) {
  async sort(tests) {
    const sorted = await super.sort(tests);
    const rank = ({ path }) => {
      if (!isEndToEnd(path)) return isSlow(path) ? 1 : 0;
      return relative(ROOT, path).startsWith('test/release/') ? 3 : 2;
    };
    return sorted.toSorted((a, b) => rank(b) - rank(a));
  }
}
