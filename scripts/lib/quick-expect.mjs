// Makes assertions that hold cheap. Jest's `expect` builds all its matchers and an error with a whole stack for each call, and
// property tests assert hundreds of thousands of times. Common assertions are decided here first. Jest gets every assertion that
// fails or that is not certain here, so it alone reports failures.
import { CERTAINLY_FAILS, CERTAINLY_HOLDS } from './quick-matchers.mjs';
import { recordingFailures, unmetExpectations } from './test-faults.mjs';

const jestExpect = globalThis.expect;

class Expectation {
  constructor(actual) {
    this.actual = actual;
  }

  get not() {
    return new Negation(this.actual);
  }

  get resolves() {
    return recordingFailures(jestExpect(this.actual).resolves);
  }

  get rejects() {
    return recordingFailures(jestExpect(this.actual).rejects);
  }
}

class Negation {
  constructor(actual) {
    this.actual = actual;
  }
}

function addMatchers({ prototype }, shortcuts, expectation) {
  for (const name of Object.keys(jestExpect(0).not)) {
    const passes = shortcuts[name];
    prototype[name] = function match(...expected) {
      if (passes?.(this.actual, ...expected)) jestExpect.getState().assertionCalls++;
      else ask(expectation(this.actual), name, expected, match);
    };
  }
}

addMatchers(Expectation, CERTAINLY_HOLDS, jestExpect);
addMatchers(Negation, CERTAINLY_FAILS, (actual) => jestExpect(actual).not);

/** The error's stack begins where the test called the matcher. */
function ask(expectation, name, expected, matcher) {
  try {
    expectation[name](...expected);
  } catch (error) {
    Error.captureStackTrace(error, matcher);
    unmetExpectations.add(error);
    throw error;
  }
}

globalThis.expect = Object.assign((actual) => new Expectation(actual), jestExpect);
