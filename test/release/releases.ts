// The list of releases, and their builds from the git history.
import { execFile, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Prerequisite } from '../support/prerequisites.js';
import { ROOT, RUN_BUILD } from '../support/source-tree.js';

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The highest feature level that the release supports. */
  readonly featureLevel: number;
}

/** Oldest first. */
export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: '6ca8ae6280fbad31f23eb56e7ce820df4be7c71c', featureLevel: 2 },
  { version: '0.2.0', commit: '414036be906ff007227c3b79410cbab74dc04e66', featureLevel: 3 },
  { version: '0.3.0', commit: '017677f75b7b063220bc1a8e19781289ffb568d4', featureLevel: 4 },
  { version: '0.4.0', commit: 'd86ab3e52414b42ee3831b0bf1560c986404d49b', featureLevel: 5 },
  { version: '0.5.0', commit: 'e7d982154d7cebd9efa868e33027d7aee89fcc81', featureLevel: 6 },
  { version: '0.6.0', commit: '3edb2a459013b01f7b06636ba67fbc17e31edfe0', featureLevel: 7 },
  { version: '0.7.0', commit: 'e0586ce2a693ef31db52bc18d8d91fdb40a6ce69', featureLevel: 8 },
  { version: '0.8.0', commit: '487a44d5642aca3860415ce7af184498b0e8e3d6', featureLevel: 9 },
];

export const NEWEST_RELEASE = RELEASES.at(-1)!;

const BUILDS = join(ROOT, '.cache/releases');
/** What only the specs, the benchmarks, the code checks and the web console use. It is most of an install. */
const UNNEEDED_PACKAGES = [
  /^@(?:balena|elastic|jest|socket\.io|types|upstash|vercel)\//,
  /^(?:@bufbuild\/(?:buf|protoc-gen-es)|dependency-cruiser|oxfmt|oxlint|typescript|wabt)$/,
  /^(?:@swc\/jest|fast-check|istanbul-.*|jest|playwright-core|swc-plugin-.*|vega.*)$/,
  /^(?:@keyv\/redis|bee-queue|bentocache|bull|bullmq|cacheable|redis|socket\.io.*)$/,
  /^(?:react|react-dom|uplot|vite)$/,
];
/** A build omits the programs whose sources are absent. */
const UNNEEDED_FOLDERS = ['bench', 'chaos', 'console', 'test'];
const NPM_CI = ['ci', '--include=dev', '--include=optional', '--ignore-scripts', '--prefer-offline'];

/** A shallow clone or a source archive lacks the released commits. */
export function commitOf({ version, commit }: Release): Prerequisite {
  return {
    name: `commit ${commit.slice(0, 8)} (release ${version}) in the git history`,
    isPresent: spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0,
  };
}

/** Returns the folder of the built release. The first call builds it with the dependencies of its own lockfile. */
export async function buildRelease({ version, commit }: Release): Promise<string> {
  mkdirSync(BUILDS, { recursive: true });
  // `npm ci` fails if its prefix contains a symbolic link.
  const target = join(realpathSync(BUILDS), version);
  if (existsSync(target)) return target;
  // The folder gets its final name only when the build is complete.
  const folder = mkdtempSync(`${target}-partial-`);
  const run = (program: string, args: string[], cwd = folder): Promise<unknown> =>
    promisify(execFile)(program, args, { cwd });
  try {
    const archive = join(folder, 'source.tar');
    await run('git', ['archive', '--output', archive, commit, ...UNNEEDED_FOLDERS.map((name) => `:!${name}`)], ROOT);
    await run('tar', ['-xf', archive]);
    rmSync(archive);
    if (hasPackagesOf(folder)) {
      symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
    } else {
      keepNeededPackages(join(folder, 'package.json'));
      await run('npm', [...NPM_CI, '--prefix', folder]);
    }
    await run(process.execPath, RUN_BUILD);
    if (!existsSync(target)) renameSync(folder, target);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return target;
}

/** Whether this checkout has every package of the release's lockfile, in the same version and place. */
function hasPackagesOf(release: string): boolean {
  const [own, wanted]: Record<string, { integrity?: string }>[] = [ROOT, release].map(
    (folder) => JSON.parse(readFileSync(join(folder, 'package-lock.json'), 'utf8')).packages,
  );
  return Object.entries(wanted).every(([path, { integrity }]) => path in own && own[path].integrity === integrity);
}

/** The lockfile stays unchanged, and `npm ci` skips the packages that the manifest no longer needs. */
function keepNeededPackages(path: string): void {
  const isNeeded = (name: string): boolean => !UNNEEDED_PACKAGES.some((pattern) => pattern.test(name));
  const manifest = JSON.parse(readFileSync(path, 'utf8'));
  manifest.devDependencies = Object.fromEntries(
    Object.entries(manifest.devDependencies).filter(([name]) => isNeeded(name)),
  );
  writeFileSync(path, JSON.stringify(manifest, null, 2));
}
