// What the specs of the npm package share: the install, its cluster, and a project that embeds the server.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { FEW_PARTITIONS } from '../support/hypercache.js';
import {
  FREE_CLUSTER_PORTS,
  INSTALL_LIMIT_MS,
  InstalledPackage,
  README_EXAMPLE,
  RUN_LIMIT_MS,
} from '../support/installed-package.js';
import { downAfter, LONG_DEADLINES, NO_SLOW_NODES } from '../support/patience.js';
import { ROOT } from '../support/source-tree.js';

/** Packs and installs the package for the tests of the calling file. */
export function packedInstall() {
  const installed = new InstalledPackage();
  const packedFiles: string[] = [];

  beforeAll(async () => {
    const { tarball, files } = await installed.pack();
    packedFiles.push(...files);
    await installed.install(tarball);
  }, INSTALL_LIMIT_MS);

  afterAll(() => installed.remove(), RUN_LIMIT_MS);

  return { installed, project: installed.project, packedFiles };
}

export function launchCluster(installed: InstalledPackage) {
  const variables = {
    ...FEW_PARTITIONS,
    ...NO_SLOW_NODES,
    ...downAfter(),
    HC_REQUEST_TIMEOUT_MS: LONG_DEADLINES.HC_REQUEST_TIMEOUT_MS,
  };
  return installed.launch(['hypercache', 'cluster', '--data-dir', 'cluster', ...FREE_CLUSTER_PORTS], { variables });
}

/** Copies the example of embedded tests into the project, for the tests of the calling suite. */
export function embeddingProject(installed: InstalledPackage) {
  const folder = join(installed.project, 'example');
  const files = () => readdirSync(folder, { recursive: true }).filter((path) => !path.startsWith('node_modules'));

  /** The processes that run in the project's folder. Only Linux lists them. */
  const processes = () =>
    (existsSync('/proc') ? readdirSync('/proc') : []).filter((pid) => {
      try {
        return readlinkSync(`/proc/${pid}/cwd`) === folder;
      } catch {
        return false;
      }
    });

  beforeAll(() => {
    cpSync(join(ROOT, 'examples/embedded-tests'), folder, { recursive: true });
    for (const name of ['node_modules', 'tmp']) mkdirSync(join(folder, name));
    const { devDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    for (const name of Object.keys(devDependencies))
      symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));
  });

  async function expectCleanRuns(node: string): Promise<void> {
    const before = files();
    const run = (...args: string[]) =>
      installed.run(['env', `TMPDIR=${folder}/tmp`, 'FORCE_COLOR=0', node, ...args], folder);
    expect(await run('--test', '--test-reporter=tap')).toContain('# pass 3');
    expect(await run('--input-type=module', '-e', README_EXAMPLE)).toBe('null\n');
    expect(files()).toEqual(before);
    expect(processes()).toEqual([]);
  }

  return { folder, expectCleanRuns };
}
