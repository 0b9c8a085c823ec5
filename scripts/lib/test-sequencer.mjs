// Runs the e2e specs first. Without timings, as in a fresh clone, Jest orders specs by file size, so a short file that takes a
// minute would start last and leave the other core idle.
import sequencer from '@jest/test-sequencer';
import { isEndToEnd } from './test-tiers.mjs';

/** Each of these takes minutes. */
const LONGEST = /(release.(data|upgrade)|clients.workloads|deployment.package|tooling.chaos)\.e2e\.spec\.ts$/;

export default class EndToEndFirst extends (sequencer.default ?? sequencer) {
  async sort(tests) {
    const sorted = await super.sort(tests);
    const rank = ({ path }) => Number(isEndToEnd(path)) + Number(LONGEST.test(path));
    return sorted.toSorted((a, b) => rank(b) - rank(a));
  }
}
