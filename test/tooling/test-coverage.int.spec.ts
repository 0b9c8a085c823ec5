import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkCoverage } from '../../scripts/lib/test-coverage.mjs';
import { temporaryFolder } from '../support/hypercache.js';

const root = temporaryFolder();
afterAll(() => rmSync(root, { recursive: true }));

/** Writes the report of a tier. Each digit is the count of one line. */
function report(tier: string, files: Record<string, string>): string {
  const records = Object.entries(files).map(
    ([file, counts]) =>
      `TN:\nSF:${file}\n${[...counts].map((count, i) => `DA:${i + 1},${count}\n`).join('')}end_of_record\n`,
  );
  mkdirSync(join(root, tier), { recursive: true });
  writeFileSync(join(root, tier, 'lcov.info'), records.join(''));
  return join(root, tier);
}

describe('the coverage gate', () => {
  const short = report('short', { 'a.ts': '11110000', 'b.ts': '00', 'c.ts': '1111111111' });

  it('passes at 95 % of the lines, whichever tier has covered them', () => {
    const later = report('e2e', { 'a.ts': '00111111', 'b.ts': '20' });
    expect(checkCoverage([short, later])).toMatchObject({ ok: true, note: expect.stringContaining('95 % of 20') });
  });

  it('fails below that, and names the least covered file first', () => {
    const later = report('e2e', { 'a.ts': '00111111', 'b.ts': '00' });
    expect(checkCoverage([short, later])).toMatchObject({ ok: false, output: expect.stringMatching(/^b.ts: 2 of 2 /) });
  });

  it('fails if a tier has left no report, or an empty one', () => {
    const whole = report('whole', { 'a.ts': '1' });
    expect(checkCoverage([whole, join(root, 'none')]).ok).toBe(false);
    expect(checkCoverage([report('empty', {})]).ok).toBe(false);
  });
});
