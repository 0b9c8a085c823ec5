// The version is raised when a release is pinned, so that the next release reports its own number.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import semver from 'semver';
import { ROOT } from '../support/source-tree.js';
import { RELEASES } from './releases.js';

const textOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const { version } = JSON.parse(textOf('package.json'));

it('is above that of every pinned release', () => {
  expect(RELEASES.filter((release) => semver.gte(release.version, version))).toEqual([]);
});

it.each([
  ['package-lock.json', /"name": "hypercache",\s+"version": "(.*)"/g],
  ['libs/cache/package.json', /^ {2}"version": "(.*)"/gm],
  ['infra/helm/Chart.yaml', /^(?:version|appVersion): (.*)/gm],
  ['libs/server/rest/src/cluster/cluster-schemas.ts', /software version\.', '(.*)'/g],
  ['README.md', /hypercache-([\d.]+)\.tgz/g],
  ['libs/cache/README.md', /hypercache-cache-([\d.]+)\.tgz/g],
  ['docs/guides/cache-library.md', /hypercache-cache-([\d.]+)\.tgz/g],
  ['docs/deployment-guide.md', /hypercache-(\d+\.\d+\.\d+)/g],
  ['docs/operations/kubernetes.md', /tag[ =](\d+\.\d+\.\d+)/g],
])('is the same in %s', (file, pattern) => {
  expect(new Set([...textOf(file).matchAll(pattern)].map((match) => match[1]))).toEqual(new Set([version]));
});
