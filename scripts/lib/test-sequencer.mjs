// Runs the e2e specs first. Without timings, as in a fresh clone, Jest orders specs by file size, so a short file that takes a
// minute would start last and leave the other core idle.
import sequencer from '@jest/test-sequencer';

const isEndToEnd = ({ path }) => path.endsWith('.e2e.spec.ts');

export default class EndToEndFirst extends (sequencer.default ?? sequencer) {
  async sort(tests) {
    const sorted = await super.sort(tests);
    return [...sorted.filter(isEndToEnd), ...sorted.filter((test) => !isEndToEnd(test))];
  }
}
