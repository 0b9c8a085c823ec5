// Import rules. The folders under libs/ are groups of libs, and this file defines which group may import which.
// Specs may import any group (a host's spec may use a real adapter), but only through a lib's index.

/** Groups that perform no I/O, lowest first. Each may import itself and the groups before it. */
const PURE_GROUPS = ['foundation', 'protocol', 'control', 'data', 'durability', 'commands', 'hosts'];

/** The groups that each group may import. */
const GROUPS = {
  ...Object.fromEntries(PURE_GROUPS.map((group, index) => [group, PURE_GROUPS.slice(0, index + 1)])),
  adapters: ['foundation'],
  server: [...PURE_GROUPS, 'adapters', 'server'],
  tools: [...PURE_GROUPS, 'adapters', 'tools'],
  testing: [...PURE_GROUPS, 'testing'],
  cache: [],
};

/**
 * The folders inside each host, lowest first. A folder may import only the folders before it, so no two folders import each other.
 * The files at the top of a host construct it and may import every folder.
 */
const HOST_FOLDERS = {
  'coordinator-host': [
    'raft',
    'context',
    'state',
    'group',
    'sickness',
    'members',
    'placement',
    'leader',
    'recovery',
    'inbox',
  ],
  'gateway-host': [
    'context',
    'retries',
    'sessions',
    'tracing',
    'in-flight',
    'replica-reads',
    'cluster-port',
    'routing',
    'near-filter',
    'hot-reads',
    'blocking',
    'pubsub',
    'change-feed',
    'diagnostics',
    'tracking',
    'health',
    'sentinel',
    'admin',
    'history',
    'transactions',
    'scripts',
    'schedule',
    'pause',
    'relocation',
    'dispatch',
  ],
  'storage-host': [
    'context',
    'stats',
    'leases',
    'tier',
    'stores',
    'memory',
    'types',
    'keyspace',
    'search',
    'node',
    'snapshot',
    'backup',
    'gateways',
    'persistence',
    'tracing',
    'migration',
    'replication',
    'conflicts',
    'repair',
    'replica-reads',
    'subscribers/change-feed',
    'history',
    'subscribers/notifications',
    'tracking',
    'blocking',
    'transactions',
    'relocation',
    'requests',
    'health',
    'erasure',
    'topology',
    'past',
  ],
};

const GATEWAY = 'libs/hosts/gateway-host/src';
const HISTORY = 'libs/hosts/storage-host/src/history';
/** The same order for other folders, by their parent. */
const OTHER_FOLDERS = {
  [`${GATEWAY}/transactions`]: ['requests', 'multi-key', 'program', 'commit', 'jobs'],
  [`${GATEWAY}/dispatch`]: ['tracing', 'planning', 'nested', 'services', 'local', 'multi', 'running', 'connections'],
  [HISTORY]: ['storage', 'recording', 'reading', 'restoring', 'transfer', 'upkeep'],
  'libs/tools': ['client', 'keys', 'import', 'export', 'backup'],
  'libs/tools/keys/src': ['job', 'sources', 'target'],
  'libs/tools/import/src': ['replay', 'copy', 'cutover', 'aof', 'follow', 'check'],
  'libs/tools/backup/src': ['objects', 'file', 'archive', 'restore'],
};

const anyOf = (names) => `(?:${names.join('|')})`;
const inLibs = (folders) => `^libs/${anyOf(folders)}/`;

/** Captures the folder of a lib: `libs/<group>/<lib>`, or `libs/<group>` for a group that is a single lib. */
const LIB = '^(libs/commands|libs/cache|libs/[^/]+/[^/]+)/src/';
const LIB_INDEX = `${LIB}index\\.ts$`;
const SPECS = '\\.(spec|contract)\\.ts$';
const PURE = inLibs([...PURE_GROUPS, 'testing/linearizability']);
const PURE_PACKAGES = '^node_modules/(@noble/hashes|@bufbuild/protobuf|porter2)/';
/**
 * Packages that the build bundles into the programs. They are development dependencies, so that installing HyperCache does not
 * install their own dependencies, some of which run install scripts or declare a newer Node than they need.
 */
const BUNDLED_PACKAGES = `^node_modules/${anyOf([
  '@aws-sdk/client-s3',
  '@bufbuild/protobuf',
  '@nats-io/(?:jetstream|transport-node)',
  '@nestjs/(?:common|core|microservices|platform-express|swagger)',
  '@noble/hashes',
  '@opentelemetry/(?:exporter-[^/]+|resources|sdk-trace-node)',
  '@sinclair/typebox',
  'class-transformer',
  'classic-level',
  'cli-progress',
  'commander',
  'cors',
  'glob',
  'hash-wasm',
  'helmet',
  'pino',
  'porter2',
  'rxjs',
  'yaml',
])}/`;
const HOSTS = inLibs(['hosts/gateway-host', 'hosts/storage-host', 'hosts/coordinator-host']);
/** Ports, and the libs below the hosts that use them. */
const PORT_USERS = inLibs([
  'foundation/ports',
  'control/raft-log',
  'durability/disk-reserve',
  'durability/event-log',
  'durability/ownership-files',
  'durability/volatile-disk',
]);

function groupRule([group, allowed]) {
  return {
    name: `group-${group}`,
    comment: `The group "${group}" may import: ${allowed.join(', ') || 'nothing'}.`,
    from: { path: `^(libs/${group}/[^/]+)/`, pathNot: SPECS },
    to: { path: '^(libs|apps|bench|chaos|test)/', pathNot: ['^$1/', ...allowed.map((other) => `^libs/${other}/`)] },
  };
}

function folderRules(name, parent, folders) {
  const source = `^${parent}/`;
  const ordered = folders.map((folder, index) => ({
    name: `${name}-order`,
    comment: `In ${parent}, "${folder}" may import only the folders before it in .dependency-cruiser.cjs.`,
    from: { path: `${source}${folder}/`, pathNot: SPECS },
    to: { path: source, pathNot: `${source}${anyOf(folders.slice(0, index + 1))}/` },
  }));
  const unlisted = {
    name: `${name}-unlisted`,
    comment: `Add the folder to those of ${parent} in .dependency-cruiser.cjs.`,
    from: { path: `${source}.+/`, pathNot: [SPECS, `${source}${anyOf(folders)}/`] },
    to: {},
  };
  return [...ordered, unlisted];
}

const RULES = [
  ...Object.entries(GROUPS).map(groupRule),
  ...Object.entries(HOST_FOLDERS).flatMap(([host, folders]) =>
    folderRules('host-folder', `libs/hosts/${host}/src`, folders),
  ),
  ...Object.entries(OTHER_FOLDERS).flatMap(([parent, folders]) => folderRules('folder', parent, folders)),
  {
    name: 'no-deep-import-into-history',
    comment: 'index.ts is the only entrance to history. Other specs may use its test rigs.',
    from: { pathNot: `^${HISTORY}/` },
    to: { path: `^${HISTORY}/`, pathNot: [`^${HISTORY}/index\\.ts$`, SPECS] },
  },
  {
    name: 'bench-imports-no-chaos',
    comment: 'chaos imports bench. A suite that injects faults belongs in chaos/bench.',
    from: { path: '^bench/' },
    to: { path: '^chaos/' },
  },
  {
    name: 'lib-without-group',
    comment: 'Move the lib into one of the groups in .dependency-cruiser.cjs.',
    from: { path: '^libs/', pathNot: inLibs(Object.keys(GROUPS)) },
    to: {},
  },
  {
    name: 'import-of-lib-without-group',
    comment: 'Move the lib into one of the groups in .dependency-cruiser.cjs.',
    from: {},
    to: { path: '^libs/', pathNot: inLibs(Object.keys(GROUPS)) },
  },
  {
    name: 'core-uses-no-ports',
    comment:
      'The core takes time and randomness as inputs and returns effects. Only hosts and file formats call ports.',
    from: { path: PURE, pathNot: [SPECS, PORT_USERS, '^libs/hosts/'] },
    to: { path: PORT_USERS },
  },
  {
    name: 'hosts-are-independent',
    comment: 'Hosts communicate over the bus. Only service wiring and the simulator import them.',
    from: {
      path: '^(libs/[^/]+/[^/]+)/',
      pathNot: [SPECS, inLibs(['server/service', 'server/rest', 'testing/simulator'])],
    },
    to: { path: HOSTS, pathNot: '^$1/' },
  },
  {
    name: 'pure-no-builtins',
    comment: 'Pure groups perform no I/O, so they import no Node built-ins.',
    from: { path: PURE, pathNot: SPECS },
    to: { dependencyTypes: ['core'] },
  },
  {
    name: 'pure-no-packages',
    comment: 'Pure groups import only the packages in PURE_PACKAGES.',
    from: { path: PURE, pathNot: SPECS },
    to: { path: '^node_modules/', pathNot: PURE_PACKAGES },
  },
  {
    name: 'no-deep-import-between-libs',
    comment: "A lib's index.ts is its public API.",
    from: { path: LIB },
    to: { path: '^libs/', pathNot: ['^$1/', LIB_INDEX] },
  },
  {
    name: 'no-deep-import-from-outside',
    comment: "A lib's index.ts is its public API.",
    from: { path: '^(apps|bench|chaos|test)/' },
    to: { path: '^libs/', pathNot: LIB_INDEX },
  },
  {
    name: 'libs-by-name',
    comment: 'Import another lib as "#libs/<group>/<lib>", not by a relative path.',
    from: { path: LIB },
    to: { path: '^libs/', pathNot: '^$1/', dependencyTypesNot: ['aliased-subpath-import'] },
  },
  {
    name: 'nobody-imports-apps',
    from: { pathNot: '^apps/' },
    to: { path: '^apps/' },
  },
  {
    name: 'apps-do-not-import-each-other',
    comment: 'Code that two apps share belongs in libs/server/service.',
    from: { path: '^apps/([^/]+)/' },
    to: { path: '^apps/', pathNot: '^apps/$1/' },
  },
  {
    name: 'apps-import-no-test-code',
    from: { path: '^apps/', pathNot: SPECS },
    to: { path: ['^(test|bench|chaos)/', '^libs/testing/'] },
  },
  {
    name: 'no-dev-dependency-in-production',
    comment: 'Production code imports only the packages under "dependencies" in package.json, and BUNDLED_PACKAGES.',
    from: { path: '^(apps|libs)/', pathNot: [SPECS, inLibs(['testing/ports-contract', 'testing/test-ports'])] },
    to: {
      dependencyTypes: ['npm-dev'],
      dependencyTypesNot: ['npm', 'type-import', 'type-only'],
      pathNot: BUNDLED_PACKAGES,
    },
  },
  { name: 'no-circular', from: {}, to: { circular: true } },
  { name: 'no-unresolvable', from: {}, to: { couldNotResolve: true } },
];

module.exports = {
  forbidden: RULES.map((rule) => ({ severity: 'error', ...rule })),
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^(dist|libs/cache/dist|coverage)/' },
    skipAnalysisNotInRules: true,
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['hc-src', 'import', 'node', 'default', 'types'],
      extensions: ['.ts', '.js', '.mjs', '.cjs', '.json', '.d.ts'],
    },
  },
};
