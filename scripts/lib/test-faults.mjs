// @ts-check
// Evidence of faults that the error of a test may not show, and the errors that are only missed deadlines.
import { stripVTControlCharacters } from 'node:util';

/**
 * Servers that have crashed. Each fails its spec file, even if all tests pass.
 * @type {Error[]}
 */
export const crashes = [];

/**
 * The failed assertions of the current test, and the results that it still waits for. A timeout, or an error in a `finally`
 * block, would hide them, and the test would seem to have failed only on a deadline.
 * @type {Set<unknown>}
 */
export const unmetExpectations = new Set();

/**
 * @param {object} matchers `expect().resolves` or `expect().rejects`
 * @returns {object} the same matchers, which add their failures to {@link unmetExpectations}
 */
export function recordingFailures(matchers) {
  return new Proxy(matchers, {
    get(target, name) {
      const matcher = Reflect.get(target, name);
      if (name === 'not') return recordingFailures(matcher);
      return async (/** @type {unknown[]} */ ...expected) => {
        try {
          await matcher(...expected);
        } catch (error) {
          unmetExpectations.add(error);
          throw error;
        }
      };
    },
  });
}

const DEADLINES = [
  /^DeadlineError: /,
  /^(Error: thrown: ")?Exceeded timeout of \d+ m?s for a (test|hook)/,
  // The server's own deadlines. A comparison of several replies does not count, because another one may be wrong.
  /^(Reply)?Error: (TIMEOUT |ERR .* ran longer than transactions\.max_run_ms; nothing was changed)/,
  /^Error: expect\(received\)\.to(Be|Equal)\(.*\n\nExpected: .*\nReceived: "-TIMEOUT /,
];

/**
 * @param {unknown} failure an error, or its text
 * @returns {boolean}
 */
export const isDeadline = (failure) =>
  DEADLINES.some((pattern) => pattern.test(stripVTControlCharacters(String(failure))));

/**
 * Handles the events of Jest's test framework, and adds the evidence to its results.
 * @param {{ name: string, error?: unknown }} event
 * @param {{ unhandledErrors: unknown[] }} state
 * @returns {void}
 */
export function reportFaults({ name, error }, { unhandledErrors }) {
  const hasFailed = name === 'test_fn_failure' || name === 'hook_failure';
  if (hasFailed && isDeadline(error))
    unhandledErrors.push(...[...unmetExpectations].filter((each) => !isDeadline(each)));
  if (name === 'test_done' || name === 'run_finish') unmetExpectations.clear();
  if (name === 'run_finish') unhandledErrors.push(...crashes.splice(0));
}
