// Jest's environment where spec files run in the worker process itself: code runs as fast there as in a service, and modules are
// loaded once for all (test-runtime.mjs). Globals and environment variables that a spec file changes are as before for the next.
// Globals that it adds stay, since packages keep registries there.
import { reportFaults } from './test-faults.mjs';
import { startTiming } from './test-times.mjs';

export default class WorkerEnvironment {
  global = globalThis;
  #globals = Object.getOwnPropertyDescriptors(globalThis);
  #variables = { ...process.env };
  #exit = process.exit;
  #recordTime;

  handleTestEvent = reportFaults;

  constructor(_config, { testPath }) {
    this.#recordTime = startTiming(testPath);
  }

  async setup() {}

  async teardown() {
    Object.defineProperties(globalThis, this.#globals);
    for (const name of Object.keys(process.env)) if (!(name in this.#variables)) delete process.env[name];
    Object.assign(process.env, this.#variables);
    process.exit = this.#exit;
    this.#recordTime();
  }

  /** Jest insists on this method; nothing here asks for a context. */
  getVmContext() {
    return null;
  }
}
