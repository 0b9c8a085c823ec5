import { decodeChangeRequest, encodeChangeRequest } from '../codec/changes-codec.js';
import { encodeClusterTable } from '../codec/cluster-table-codec.js';
import { decodeClusterState, encodeClusterState } from '../codec/cluster-state-codec.js';
import { decodeEventBatch, encodeEventBatch } from '../codec/event-batch-codec.js';
import { CLUSTER_LIMITS, libraryCapacityBytes } from '../limits.js';
import type { ClusterChange, LoadLibraries } from '../messages/cluster-change.js';
import type { ClusterState } from '../state-machine/cluster-state.js';
import { decideChanges } from '../state-machine/decide-changes.js';
import { evolveAll } from '../state-machine/evolve.js';
import { formedWith } from '../state-machine/several-owners.support.spec.js';
import { librariesBytes, type TableLibrary } from './library.js';

const EMPTY = formedWith(['a'], [[0]]);

function library(name: string, functions: string, code = 'code \xff'): TableLibrary {
  const listed = functions.split(' ');
  return { name, code, functions: listed.map((each) => ({ name: each, description: undefined, flags: [] })) };
}

function load(policy: LoadLibraries['policy'], ...libraries: TableLibrary[]): LoadLibraries {
  return { type: 'LoadLibraries', libraries, policy, maxBytes: 2 ** 30 };
}

let requests = 0;

/** Passes the change and its events through their codecs. Returns the new state, or the reason for the refusal. */
function apply(state: ClusterState, change: ClusterChange): ClusterState | string {
  const request = { clusterId: 'c', requestId: `r${++requests}`, changes: [change] };
  const { requestId, changes } = decodeChangeRequest(encodeChangeRequest(request));
  const decision = decideChanges(state, state.table!, requestId, changes);
  if (!decision.ok) return decision.reason;
  const { events } = decodeEventBatch(encodeEventBatch({ baseEventIndex: 0, atMs: 0, events: decision.events }));
  return decodeClusterState(encodeClusterState(evolveAll(state, events)));
}

const stateAfter = (...changes: ClusterChange[]) =>
  changes.reduce((state, change) => apply(state, change) as ClusterState, EMPTY);
const TWO = stateAfter(load('append', library('b', 'g'), library('a', 'f')));

describe('function libraries in the cluster table', () => {
  it('keep their code, descriptions and flags', () => {
    const functions = [
      { name: 'f', description: '', flags: ['no-writes', 'allow-cross-slot-keys'] },
      { name: 'g', description: '\x00\xfe', flags: [] },
    ] as const;
    const loaded = { ...library('a', 'f'), functions };
    expect(stateAfter(load('append', loaded)).table?.libraries).toEqual([loaded]);
  });

  it.each([
    [load('append', library('c', 'h')), 'a:f b:g c:h'],
    [load('append', library('A', 'h')), 'A:h a:f b:g'],
    [load('replace', library('a', 'h')), 'a:h b:g'],
    [load('replace', library('a', 'g'), library('b', 'f')), 'a:g b:f'],
    [load('flush', library('b', 'f')), 'b:f'],
    [load('flush'), undefined],
    [{ type: 'DeleteLibrary', name: 'a' } as const, 'b:g'],
  ])('follow change %#', (change, expected) => {
    const { libraries } = (apply(TWO, change) as ClusterState).table!;
    expect(libraries?.map(({ name, functions }) => `${name}:${functions[0].name}`).join(' ')).toBe(expected);
  });

  it.each([
    [load('append', library('c', 'h'), library('a', 'f')), "Library 'a' already exists"],
    [load('flush', library('c', 'h'), library('c', 'i')), "Library 'c' already exists"],
    [load('replace', library('a', 'G')), 'Function G already exists'],
    [{ type: 'DeleteLibrary', name: 'A' } as const, 'Library not found'],
    [{ ...load('append', library('c', 'h')), maxBytes: 200 }, 'All libraries together can have at most 200 bytes'],
    [
      load('append', ...Array.from({ length: 255 }, (_, i) => library(`l${i}`, `f${i}`))),
      'There can be at most 256 libraries',
    ],
  ])('refuse change %# as a whole', (change, reason) => {
    expect(apply(TWO, change)).toBe(reason);
  });

  it('fill exactly the space that the table has for them', () => {
    const codeBytes = CLUSTER_LIMITS.maxLibrariesBytes - librariesBytes([library('a', 'f', '')]);
    const full = stateAfter(load('append', library('a', 'f', 'x'.repeat(codeBytes))));
    const growth = encodeClusterTable(full.table!).length - encodeClusterTable(EMPTY.table!).length;
    expect(growth).toBeGreaterThan(codeBytes);
    expect(growth).toBeLessThanOrEqual(CLUSTER_LIMITS.maxLibrariesBytes);
    expect(apply(full, load('replace', library('a', 'f', 'x'.repeat(codeBytes + 1))))).toMatch(/at most 262144 bytes/);
  });

  it('have less space in a table with very many partitions', () => {
    expect([4096, 8192, 16_384].map((count) => Math.floor(libraryCapacityBytes(count) / 1024))).toEqual([256, 150, 6]);
  });
});

it('counts each SCRIPT FLUSH, and keeps the libraries', () => {
  const { table } = stateAfter(load('append', library('a', 'f')), { type: 'FlushScripts' }, { type: 'FlushScripts' });
  expect([table?.scriptGeneration, table?.libraries?.length]).toEqual([2, 1]);
});
