// Starts the costliest specs first, so that no worker is left with a long file at the end. The end-to-end specs precede the
// others, because they also wait. Jest's own order needs the timings of an earlier run, which a fresh clone lacks.
import { relative } from 'node:path';
import sequencer from '@jest/test-sequencer';
import { ROOT } from './paths.mjs';
import { shareOf } from './test-shares.mjs';
import { isEndToEnd } from './test-tiers.mjs';

export default class CostliestFirst extends (sequencer.default ?? sequencer) {
  async sort(tests) {
    const sorted = await super.sort(tests);
    const share = ({ path }) => shareOf(relative(ROOT, path)) ?? 0;
    return sorted.toSorted((a, b) => isEndToEnd(b.path) - isEndToEnd(a.path) || share(b) - share(a));
  }
}
