// @ts-check
// Assigns each spec file to a tier and a lane, by its name.

/** @typedef {'short' | 'e2e' | 'long'} Tier */
/** @typedef {{ index: number, count: number }} Shard the index counts from 1 */
/** @typedef {{ tier: Tier, only: readonly string[], paths: readonly string[], shard?: Shard }} Selection */

/** The tiers of `npm test`, `npm run test:e2e` and `npm run test:long`. */
export const TIERS = ['short', 'e2e', 'long'];
/** The kinds of specs, as in `name.<kind>.spec.ts`. */
export const SUITES = ['unit', 'int', 'sim', 'e2e'];

/**
 * @param {string} path
 * @returns {boolean}
 */
export const isEndToEnd = (path) => path.endsWith('.e2e.spec.ts');

/**
 * Whether a spec only computes: simulations, random explorations and specs that fill stores. These run without coverage,
 * which would double their time and mark no new lines.
 * @param {string} path
 * @returns {boolean}
 */
export const isExploration = (path) => /\.(sim|(property|load|long)\.unit)\.spec\.ts$/.test(path);

/** The folders and files in `test` or `libs` whose end-to-end specs kill or freeze members of a cluster, or rely on its failure detector. */
const WITH_FAULTS = [
  'cache/gateways',
  'cli/(admin-commands|cluster-script|sanity)',
  'clients/(cluster-port|sentinel|shared-port|workloads)',
  'cluster/',
  'console/console\\.',
  'deployment/(compose-engine|kept-writes|kubernetes|network-split|runbooks|scale-down|three-hosts)',
  'durability/',
  'failover/',
  'history/change-feed',
  'migration/way-back',
  'nats/',
  'observability/(jaeger|monitoring|observability)',
  'release/(data|.*upgrade)',
  'stores/memory-advice',
  'tooling/chaos',
  'tools/backup/src/archive/',
];

/** The unit specs of these libs use no real clock or socket, so they can wait for the CPU. */
const PURE_UNIT = /^libs\/(commands|control|data|durability|hosts|protocol|testing)\/.*\.unit\.spec\.ts$/;

/**
 * The lane `faults` runs after `jest`, because a starved process looks like a second fault. `compute` and `explore` yield
 * to both, and use the CPU time that they leave while they wait for servers.
 * @param {string} path
 * @returns {'jest' | 'faults' | 'compute' | 'explore'}
 */
export function laneOf(path) {
  if (isExploration(path)) return 'explore';
  if (PURE_UNIT.test(path) && tierOf(path) === 'e2e') return 'compute';
  return isEndToEnd(path) && WITH_FAULTS.some((start) => new RegExp(`^(test|libs)/${start}`).test(path))
    ? 'faults'
    : 'jest';
}

/**
 * @param {string} path
 * @returns {boolean}
 */
const isLong = (path) => /\.long\.(\w+\.)+spec\.ts$/.test(path);

/**
 * Whether a spec needs much time, or a program that `npm test` does not install.
 * @param {string} path
 * @returns {boolean}
 */
export const isSlow = (path) =>
  isLong(path) ||
  /\.(slow|load)\.(\w+\.)+spec\.ts$/.test(path) ||
  (isEndToEnd(path) && !path.endsWith('.smoke.e2e.spec.ts'));

/**
 * @param {string} path
 * @returns {Tier}
 */
export function tierOf(path) {
  if (isLong(path)) return 'long';
  return /\.(unit|e2e)\.spec\.ts$/.test(path) && !isSlow(path) ? 'short' : 'e2e';
}

/**
 * Deals the files out lane by lane, so that each shard gets an equal part of the costly ones.
 * @param {readonly string[]} files
 * @param {Shard} shard
 * @returns {string[]}
 */
function filesOfShard(files, { index, count }) {
  /** @type {(file: string) => string} */
  const keyOf = (file) => `${laneOf(file)} ${isEndToEnd(file)} ${tierOf(file)} ${file}`;
  return files.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)).filter((_, i) => i % count === index - 1);
}

/**
 * The long tier includes the other two. A file that matches one of `paths` runs whatever its tier is. If `only` names a suite
 * in the short tier, all of its specs run, except the slow ones.
 * @param {readonly string[]} files
 * @param {Selection} selection
 * @returns {string[]}
 */
export function selectSpecs(files, { tier, only, paths, shard }) {
  const selected = files
    .filter((file) => only.length === 0 || only.some((suite) => file.endsWith(`.${suite}.spec.ts`)))
    .filter((file) => {
      if (paths.length > 0) return paths.some((path) => new RegExp(path, 'i').test(file));
      if (tier === 'short' && only.length > 0) return !isSlow(file);
      return tier === 'long' || tierOf(file) === tier;
    });
  return shard === undefined ? selected : filesOfShard(selected, shard);
}
