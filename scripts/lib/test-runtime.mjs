// Loads spec files for Jest with Node's own module loader. Jest's runtime loads every module anew for every spec file, which took
// longer than the tests; here a worker loads a module once. So what a module remembers, the next spec file of the worker finds:
// a spec that depends on such state puts it in order itself.
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { sourceMaps, useTransformer } from './test-modules.mjs';

const require = createRequire(import.meta.url);
let runs = 0;
/** How many statements of a file are known to have run, by its path. */
const reported = new Map();

/** What Jest asks of a runtime (`jest-runtime`), without its registry of modules and its mocks. */
export default class SharedModulesRuntime {
  #run = runs++;
  #frameworkGlobals = [];

  constructor(_config, _environment, _resolver, transformer, _sources, coverageOptions) {
    useTransformer(transformer, coverageOptions);
  }

  /** Jest's test framework. It keeps the tests of one spec file in globals of its own, so it is loaded anew. */
  requireInternalModule(path) {
    const before = new Set(Reflect.ownKeys(globalThis));
    delete require.cache[path];
    const framework = createRequire(path)(path);
    this.#frameworkGlobals = Reflect.ownKeys(globalThis).filter((key) => !before.has(key));
    return framework;
  }

  /** Spec files, and what setupFilesAfterEnv names: these run each time. */
  async unstable_importModule(path) {
    await import(`${pathToFileURL(path)}?run=${this.#run}`);
  }

  unstable_shouldLoadAsEsm() {
    return true;
  }

  requireModule(path) {
    return require(path);
  }

  getSourceMaps() {
    return sourceMaps;
  }

  /** The files of which more has run than Jest has heard from this worker; it adds them up. */
  getAllCoverageInfoCopy() {
    const news = {};
    for (const [path, file] of Object.entries(globalThis.__coverage__ ?? {})) {
      const statements = file.s.reduce((sum, mark) => sum + mark, 0);
      if (reported.get(path) === statements) continue;
      reported.set(path, statements);
      // Only statements are marked, so Jest need not copy and merge the maps of functions and branches.
      news[path] = { path, statementMap: file.statementMap, s: { ...file.s }, fnMap: {}, f: {}, branchMap: {}, b: {} };
    }
    return news;
  }

  teardown() {
    for (const key of this.#frameworkGlobals) Reflect.deleteProperty(globalThis, key);
  }

  setGlobalsForRuntime() {}
  enterTestCode() {}
  leaveTestCode() {}
}
