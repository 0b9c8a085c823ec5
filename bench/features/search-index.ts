/** A program that measures the CPU time of selective queries in a search index, at two sizes. */
import { strictEqual } from 'node:assert';
import { Budget, type DocumentSource, findHits, parseSchema, parseSearch, SearchIndex } from '#libs/data/search';
import { threadCpuUs } from '../lib/thread-time.js';
import { Xorshift } from '../lib/xorshift.js';
import type { Figures } from './round.js';

const PARTITIONS = 256;
const MATCHES = 10;
const QUERIES = 3_000;
const QUERY_OF: Readonly<Record<string, (group: number) => string>> = {
  tag: (group) => `@group:{g${group}}`,
  range: (group) => `@number:[${group * MATCHES} (${(group + 1) * MATCHES}]`,
};

function documentOf(key: string): DocumentSource {
  const hash: Record<string, string> = { group: `g${Math.floor(Number(key) / MATCHES)}`, number: key };
  return {
    values: (name) => [hash[name]],
    text: (name) => hash[name],
    forEach: (visit) => Object.entries(hash).forEach(([name, value]) => visit(name, value)),
  };
}

const index = new SearchIndex(parseSchema(['SCHEMA', 'group', 'TAG', 'number', 'NUMERIC']));
const view = {
  index,
  partitions: Uint16Array.from({ length: PARTITIONS }, (_, i) => i),
  isExpired: (): boolean => false,
  open: ({ key }: { key: string }): DocumentSource => documentOf(key),
};
const clock = { monotonicMs: (): number => performance.now() };
const rng = new Xorshift(1);

function meanQueryUs(documents: number, queryOf: (group: number) => string): number {
  const startUs = threadCpuUs();
  for (let i = 0; i < QUERIES; i++) {
    const request = parseSearch([queryOf(rng.below(documents / MATCHES))], index.schema);
    strictEqual(findHits(view, request, new Budget(clock, request.runMs)).total, MATCHES);
  }
  return (threadCpuUs() - startUs) / QUERIES;
}

const figures: Figures = {};
let stored = 0;
for (const documents of [100_000, 1_000_000]) {
  for (; stored < documents; stored++) index.put(stored % PARTITIONS, String(stored), documentOf(String(stored)));
  for (const [name, queryOf] of Object.entries(QUERY_OF)) {
    // The first run warms up the compiler.
    meanQueryUs(documents, queryOf);
    figures[`search by ${name} in ${documents} documents: µs`] = meanQueryUs(documents, queryOf);
  }
}
process.send?.(figures);
process.disconnect();
