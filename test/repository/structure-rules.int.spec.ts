// Runs the real import and lint rules on a small tree that breaks each of them. Without this check, a rule that matches
// nothing would look like a clean repository.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ROOT } from '../support/source-tree.js';

const SETTINGS = ['package.json', 'tsconfig.json', '.dependency-cruiser.cjs', '.oxlintrc.json'];
const EMPTY = 'export {};\n';
const IMPURE = `import { readFileSync } from 'node:fs';
export const file = readFileSync;
export const now = Date.now();
export const random = Math.random();
export const around = globalThis.performance.now();
export const bytes = Buffer.alloc(1);
export const timer = setTimeout(() => undefined, 1);
export const environment = process.env;
export const later = async () => Promise.resolve();
`;

/** One lib of each pure group, lowest first. */
const PURE_GROUP_LIBS = [
  'foundation/kernel',
  'protocol/wire',
  'control/ring',
  'data/engine',
  'durability/replication',
  'commands',
  'hosts/storage-host',
];
const OTHER_LIBS = [
  'foundation/ports',
  'hosts/gateway-host',
  'server/config',
  'server/service',
  'testing/simulator',
  'tools/client',
];
const STORAGE_HOST = 'libs/hosts/storage-host/src';

/** Imports that a rule forbids, each as the rule, the importing file and the imported module. */
const FORBIDDEN = [
  ...PURE_GROUP_LIBS.slice(0, -1).map((lib, index) => [
    `group-${lib.split('/')[0]}`,
    `libs/${lib}/src/upward.ts`,
    `#libs/${PURE_GROUP_LIBS[index + 1]}`,
  ]),
  ['group-hosts', 'libs/hosts/storage-host/src/b.ts', '#libs/server/config'],
  ['group-adapters', 'libs/adapters/bus-nats/src/a.ts', '#libs/protocol/wire'],
  ['group-server', 'libs/server/service/src/index.ts', '#libs/testing/simulator'],
  ['group-testing', 'libs/testing/simulator/src/index.ts', '#libs/server/config'],
  ['group-cache', 'libs/cache/src/index.ts', '#libs/foundation/kernel'],
  ['core-uses-no-ports', 'libs/data/engine/src/index.ts', '#libs/foundation/ports'],
  ['hosts-are-independent', 'libs/hosts/storage-host/src/a.ts', '#libs/hosts/gateway-host'],
  ['host-folder-order', `${STORAGE_HOST}/replication/a.ts`, '../conflicts/inner.js'],
  ['host-folder-order', `${STORAGE_HOST}/replication/b.ts`, '../wiring.js'],
  ['host-folder-order', `${STORAGE_HOST}/subscribers/change-feed/a.ts`, '../../history/index.js'],
  ['host-folder-unlisted', `${STORAGE_HOST}/unknown/a.ts`, '../replication/inner.js'],
  ['host-folder-unlisted', `${STORAGE_HOST}/subscribers/unknown/a.ts`, '../../history/index.js'],
  ['no-deep-import-into-history', `${STORAGE_HOST}/requests/a.ts`, '../history/upkeep/inner.js'],
  ['folder-order', `${STORAGE_HOST}/history/storage/a.ts`, '../upkeep/inner.js'],
  ['folder-order', 'libs/tools/client/src/index.ts', '#libs/tools/keys'],
  ['folder-order', 'libs/tools/backup/src/file/a.ts', '../archive/inner.js'],
  ['folder-unlisted', 'libs/tools/unknown/src/a.ts', '#libs/tools/keys'],
  ['group-tools', 'libs/tools/keys/src/a.ts', '#libs/server/config'],
  ['bench-imports-no-chaos', 'bench/a.ts', '../chaos/main.js'],
  ['hosts-are-independent', 'libs/server/config/src/index.ts', '#libs/hosts/storage-host'],
  ['apps-import-no-test-code', 'apps/gateway/src/a.ts', '#libs/testing/simulator'],
  ['apps-import-no-test-code', 'apps/gateway/src/b.ts', '../../../test/helper.js'],
  ['apps-do-not-import-each-other', 'apps/coordinator/src/main.ts', '../../gateway/src/main.js'],
  ['nobody-imports-apps', 'test/a.ts', '../apps/gateway/src/main.js'],
  ['no-deep-import-from-outside', 'test/b.ts', '../libs/foundation/kernel/src/inner.js'],
  ['no-deep-import-between-libs', 'libs/data/engine/src/a.ts', '../../../foundation/kernel/src/inner.js'],
  ['libs-by-name', 'libs/data/engine/src/b.ts', '../../../foundation/kernel/src/index.js'],
  ['pure-no-builtins', 'libs/data/engine/src/c.ts', 'node:fs'],
  ['no-unresolvable', 'libs/data/engine/src/d.ts', './missing.js'],
  ['lib-without-group', 'libs/unknown/src/index.ts', '#libs/foundation/kernel'],
  ['import-of-lib-without-group', 'test/c.ts', '#libs/unknown'],
] as const;

let folder: string;

function write(path: string, text: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}

const importing = (...names: string[]): string => names.map((name) => `import '${name}';\n`).join('') + EMPTY;

function runTool(script: string, ...args: string[]): string {
  const result = spawnSync(process.execPath, [join(ROOT, 'node_modules', script), ...args], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1', FORCE_COLOR: undefined },
  });
  return result.stdout + result.stderr;
}

const DEPENDENCY_CRUISER = 'dependency-cruiser/bin/dependency-cruiser.mjs';
const importErrors = (): string =>
  runTool(DEPENDENCY_CRUISER, '--config', '.dependency-cruiser.cjs', 'apps', 'libs', 'test', 'bench');
const lintErrors = (): string => runTool('oxlint/bin/oxlint', '--format=unix', 'apps', 'libs', 'test');

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'structure-rules-'));
  for (const file of SETTINGS) cpSync(join(ROOT, file), join(folder, file), { recursive: true });
  for (const lib of [...PURE_GROUP_LIBS, ...OTHER_LIBS]) {
    write(`libs/${lib}/src/index.ts`, EMPTY);
  }
  write('libs/foundation/kernel/src/inner.ts', EMPTY);
  for (const file of ['wiring', 'replication/inner', 'conflicts/inner', 'history/index', 'history/upkeep/inner']) {
    write(`${STORAGE_HOST}/${file}.ts`, EMPTY);
  }
  write('libs/tools/keys/src/index.ts', "export * from '#libs/tools/client';\n");
  for (const file of ['apps/gateway/src/main', 'libs/tools/backup/src/archive/inner', 'chaos/main', 'bench/main'])
    write(`${file}.ts`, EMPTY);
  write('test/helper.ts', EMPTY);
});

afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('import rules', () => {
  it('accept imports towards the kernel', () => {
    write('libs/data/engine/src/index.ts', importing('#libs/foundation/kernel'));
    write('libs/hosts/storage-host/src/index.ts', importing('#libs/data/engine', '#libs/foundation/ports'));
    write('libs/server/config/src/index.ts', importing('node:fs', '#libs/foundation/kernel', '#libs/data/engine'));
    write('libs/server/service/src/index.ts', importing('#libs/server/config', '#libs/hosts/storage-host'));
    write('libs/data/engine/src/engine.unit.spec.ts', importing('node:fs', '#libs/server/config'));
    write('libs/testing/simulator/src/index.ts', importing('#libs/hosts/storage-host', '#libs/foundation/ports'));
    write('apps/gateway/src/main.ts', importing('#libs/server/service'));
    write(`${STORAGE_HOST}/wiring.ts`, importing('./conflicts/inner.js', './history/index.js'));
    write(`${STORAGE_HOST}/conflicts/inner.ts`, importing('../replication/inner.js'));
    write(`${STORAGE_HOST}/replication/inner.unit.spec.ts`, importing('../wiring.js'));
    expect(importErrors()).toContain('no dependency violations found');
  });

  it('refuse all others', () => {
    for (const [, from, to] of FORBIDDEN) write(from, importing(to));
    write('libs/foundation/ports/src/a.ts', importing('./b.js'));
    write('libs/foundation/ports/src/b.ts', importing('./a.js'));
    write(
      `${STORAGE_HOST}/replication/c.ts`,
      "import type { Inner } from '../conflicts/inner.js';\nexport type C = Inner;\n",
    );
    const errors = importErrors();
    const silent = FORBIDDEN.filter(([rule, from]) => !errors.includes(`error ${rule}: ${from}`));
    expect(silent).toEqual([]);
    expect(errors).toContain(`error host-folder-order: ${STORAGE_HOST}/replication/c.ts`);
    expect(errors).toContain('error no-circular: libs/foundation/ports/src/');
    expect(errors).toContain('error no-circular: libs/tools/');
  });
});

describe('lint rules', () => {
  it('keep time, randomness, I/O and promises out of pure libs', () => {
    const files = PURE_GROUP_LIBS.map((lib) => `libs/${lib}/src/impure.ts`);
    for (const file of files) write(file, IMPURE);
    const errors = lintErrors();
    for (const file of files) for (const line of [1, 3, 4, 5, 6, 7, 8, 9]) expect(errors).toContain(`${file}:${line}:`);
  });

  it('reject an undefined name in specs and their modules, which have no type check', () => {
    const files = [
      'libs/server/config/src/a.contract.ts',
      'libs/server/config/src/a.unit.spec.ts',
      'test/support/a.ts',
    ];
    for (const file of files) write(file, "it('has a name', () => expect(process.pid).toBe(missing));\n");
    const errors = lintErrors().matchAll(/^(\S+):1:\d+: '(\w+)' is not defined/gm);
    expect(Array.from(errors, ([, file, name]) => [file, name]).toSorted()).toEqual(
      files.map((file) => [file, 'missing']),
    );
  });

  it('leave adapters and specs free', () => {
    write('libs/server/config/src/impure.ts', IMPURE);
    write('libs/data/engine/src/engine.unit.spec.ts', IMPURE);
    expect(lintErrors()).toBe('');
  });
});
