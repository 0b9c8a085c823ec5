// @ts-check
// Evidence of faults that the error of a test may not show.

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
 * Whether a test or hook ran out of time, or a wait of the test support threw `DeadlineError`.
 * @param {string} failure an error as text
 * @returns {boolean}
 */
export const isDeadline = (failure) =>
  /^(DeadlineError: |(Error: thrown: ")?Exceeded timeout of \d+ m?s for a (test|hook))/.test(failure);

/**
 * Handles the events of Jest's test framework, and adds the evidence to its results.
 * @param {{ name: string, error?: unknown }} event
 * @param {{ unhandledErrors: unknown[] }} state
 * @returns {void}
 */
export function reportFaults({ name, error }, { unhandledErrors }) {
  const hasFailed = name === 'test_fn_failure' || name === 'hook_failure';
  if (hasFailed && isDeadline(String(error))) unhandledErrors.push(...unmetExpectations);
  if (name === 'test_done' || name === 'run_finish') unmetExpectations.clear();
  if (name === 'run_finish') unhandledErrors.push(...crashes.splice(0));
}
