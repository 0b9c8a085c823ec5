// @ts-check
// Reads Jest's results per spec file, repeats end-to-end files that missed a deadline, and writes the summary.
import { relative } from 'node:path';
import { ROOT } from './paths.mjs';
import { isDeadline } from './test-faults.mjs';
import { isEndToEnd } from './test-tiers.mjs';

/**
 * @typedef {object} FileResult
 * @property {string} path relative to the root
 * @property {number} passed
 * @property {number} failed failed tests, or 1 if the file failed outside its tests
 * @property {number} skipped
 * @property {number} seconds
 * @property {string} message Jest's description of the failures
 * @property {boolean} [isLate] whether the file failed, and only on deadlines
 * @property {boolean} [isFlaky] whether the file failed, and then passed alone
 */
/**
 * @typedef {object} JestFile
 * @property {string} name
 * @property {string} status
 * @property {string} message
 * @property {number} startTime
 * @property {number} endTime
 * @property {{ status: string, failureMessages: string[] }[]} assertionResults
 */

/** More failed files than this are a real failure, and repeating them all would take too long. */
export const MAX_REPEATED_FILES = 10;
/** Jest's heading for an error that belongs to no test. test-faults.mjs reports its evidence in this way. */
const FAILURE_OUTSIDE_TESTS = 'Test suite failed to run';

/**
 * @param {readonly string[]} paths the files that Jest was given; one that it does not report counts as failed
 * @param {readonly JestFile[]} reported `testResults` of Jest's JSON output
 * @returns {FileResult[]}
 */
export function fileResults(paths, reported) {
  const byPath = new Map(reported.map((file) => [relative(ROOT, file.name), file]));
  return paths.map((path) => {
    const file = byPath.get(path);
    if (file === undefined) return { path, passed: 0, failed: 1, skipped: 0, seconds: 0, message: 'no result' };
    const [passed, failed] = ['passed', 'failed'].map(
      (status) => file.assertionResults.filter((test) => test.status === status).length,
    );
    return {
      path,
      passed,
      failed: Math.max(failed, file.status === 'failed' ? 1 : 0),
      skipped: file.assertionResults.length - passed - failed,
      seconds: (file.endTime - file.startTime) / 1000,
      message: file.message,
      isLate: failedOnlyOnDeadlines(file),
    };
  });
}

/**
 * @param {JestFile} file
 * @returns {boolean}
 */
function failedOnlyOnDeadlines({ assertionResults, message }) {
  const failures = assertionResults.flatMap((test) => test.failureMessages);
  return failures.length > 0 && failures.every(isDeadline) && !message.includes(FAILURE_OUTSIDE_TESTS);
}

/**
 * Runs each end-to-end file that missed a deadline once more. Its second result replaces the first. After any other failure,
 * nothing is repeated, because the run has failed.
 * @param {readonly FileResult[]} results
 * @param {(path: string) => Promise<FileResult>} runAlone
 * @returns {Promise<FileResult[]>}
 */
export async function repeatFailedEndToEnd(results, runAlone) {
  const failed = results.filter((result) => result.failed > 0);
  const areAllLate = failed.every(({ isLate, path }) => isLate && isEndToEnd(path));
  if (!areAllLate || failed.length > MAX_REPEATED_FILES) return [...results];
  const final = [];
  for (const result of results) {
    const second = failed.includes(result) ? await runAlone(result.path) : undefined;
    final.push(second === undefined ? result : { ...second, isFlaky: second.failed === 0 });
  }
  return final;
}

/**
 * @param {readonly FileResult[]} results
 * @returns {string[]} lines that name the files that were skipped, flaky or failed
 */
export function summaryLines(results) {
  return [
    ...results.filter(({ skipped }) => skipped > 0).map(({ path, skipped }) => `skipped: ${path} (${skipped})`),
    ...results
      .filter(({ isFlaky }) => isFlaky)
      .map(({ path }) => `flaky: ${path} missed a deadline, and then passed alone`),
    ...results.filter(({ failed }) => failed > 0).map(({ path, failed }) => `failed: ${path} (${failed})`),
  ];
}
