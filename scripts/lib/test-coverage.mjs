// @ts-check
// The coverage gate. Each measured lane of a tier leaves an LCOV report, and a line is covered if any of the reports covers it.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { inRoot, ROOT } from './paths.mjs';

/** Least line coverage of apps and libs. */
const MIN_LINE_COVERAGE_PERCENT = 95;
const LEAST_COVERED_FILES = 15;

/**
 * @param {string} tier
 * @param {string} lane
 * @returns {string}
 */
export const coverageFolder = (tier, lane) => inRoot('coverage', tier, lane);

/**
 * @param {readonly string[]} reports in the LCOV format
 * @returns {{ file: string, lines: number, uncovered: number }[]}
 */
function mergeReports(reports) {
  /** @type {Map<string, Map<string, boolean>>} */
  const files = new Map();
  for (const record of reports.flatMap((report) => report.split(/^SF:/m).slice(1))) {
    const [file] = record.split(/\r?\n/, 1);
    const lines = files.get(file) ?? new Map();
    for (const [, line, hits] of record.matchAll(/^DA:(\d+),(\d+)/gm)) lines.set(line, lines.get(line) || hits !== '0');
    files.set(file, lines);
  }
  return [...files].map(([file, lines]) => ({
    file,
    lines: lines.size,
    uncovered: [...lines.values()].filter((isCovered) => !isCovered).length,
  }));
}

/**
 * @param {readonly string[]} folders each holds the report of one lane
 * @returns {{ ok: boolean, output: string, note?: string }}
 */
export function checkCoverage(folders) {
  const paths = folders.map((folder) => join(folder, 'lcov.info'));
  const missing = paths.find((path) => !existsSync(path));
  if (missing !== undefined)
    return { ok: false, output: `${relative(ROOT, missing)} is missing: first run all specs of that tier` };
  const files = mergeReports(paths.map((path) => readFileSync(path, 'utf8')));
  const lines = files.reduce((sum, file) => sum + file.lines, 0);
  const covered = lines - files.reduce((sum, file) => sum + file.uncovered, 0);
  const percent = Math.floor((10_000 * covered) / Math.max(lines, 1)) / 100;
  return {
    ok: percent >= MIN_LINE_COVERAGE_PERCENT,
    note: `  ${percent} % of ${lines} lines, at least ${MIN_LINE_COVERAGE_PERCENT} % is needed`,
    output: files
      .toSorted((a, b) => b.uncovered - a.uncovered)
      .slice(0, LEAST_COVERED_FILES)
      .map(({ file, lines, uncovered }) => `${file}: ${uncovered} of ${lines} lines are not covered`)
      .join('\n'),
  };
}
