import fc from 'fast-check';
import { explorationSize } from '../../../../test/support/long-run.js';
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { ERROR, JsonModel, seeded } from './json-model.support.spec.js';

const STORE_LIMIT_BYTES = 64 * 1024 * 1024;

describe('JSON commands compared with a plain model', () => {
  it.each([
    { form: 'small', width: 5, runs: 25 },
    { form: 'paged', width: 30, runs: 10 },
    { form: 'large', width: 1500, runs: 3 },
  ])('gives the same replies and documents for $form documents', ({ width, runs }) => {
    const bench = new StorageBench(STORE_LIMIT_BYTES);
    const property = fc.property(fc.noShrink(fc.integer()), (seed) => {
      const model = new JsonModel(seeded(seed), width);
      bench.run('DEL k');
      for (let i = 0; i < 100; i++) {
        const { words, reply } = model.next();
        const raw = bench.runWords(words);
        const command = words.join(' ').slice(0, 300);
        expect({ command, reply: raw.startsWith('-ERR') ? ERROR : decoded(raw) }).toEqual({ command, reply });
        if (i % 5 === 4 || width < 100) expect(decoded(bench.run('JSON.GET k'))).toBe(model.text);
      }
      bench.events.length = 0;
    });
    fc.assert(property, { numRuns: explorationSize({ short: runs, long: 40 * runs }) });
  });
});
