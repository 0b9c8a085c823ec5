import { utf8Bytes } from '#libs/foundation/kernel';
import type { ClusterChange } from '../messages/cluster-change.js';
import type { ClusterState } from '../state-machine/cluster-state.js';
import { decodeClusterTable, encodeClusterTable } from '../codec/cluster-table-codec.js';
import { decodeClusterState, encodeClusterState } from '../index.js';
import { decodeUser, encodeUser } from '../codec/user-codec.js';
import { decideChanges } from '../state-machine/decide-changes.js';
import { evolveAll } from '../state-machine/evolve.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { formedWith } from '../state-machine/several-owners.support.spec.js';
import { FEATURE_LEVEL } from '../versions.js';
import type { UserEdit } from './user-edits.js';
import { type ClusterUser, passwordHash } from './user.js';

const ANN: ClusterUser = {
  name: 'ann',
  isEnabled: true,
  isOpen: false,
  passwordHashes: [passwordHash(utf8Bytes('x'))],
};
const change = (initial: ClusterUser, ...edits: UserEdit[]): ClusterChange => ({ type: 'ChangeUser', initial, edits });
const remove = (name: string): ClusterChange => ({ type: 'RemoveUser', name });

const FORMED = formedWith(['a'], [[0]]);
const STATE = { ...FORMED, table: { ...FORMED.table!, featureLevel: FEATURE_LEVEL } };

let requests = 0;

function decide(state: ClusterState, ...changes: readonly ClusterChange[]) {
  const { table } = state;
  if (table === undefined) throw new Error('no table');
  return decideChanges(state, table, `r${++requests}`, changes);
}

function after(...changes: readonly ClusterChange[]): ClusterState {
  const decision = decide(STATE, ...changes);
  if (!decision.ok) throw new Error(decision.reason);
  return evolveAll(STATE, decision.events);
}

/** Adds users until one is refused. */
function filled(start: ClusterState, changeOf: (index: number) => ClusterChange) {
  for (let i = 0, state = start; ; i++) {
    const decision = decide(state, changeOf(i));
    if (!decision.ok) return [state, decision] as const;
    state = evolveAll(state, decision.events);
  }
}

describe('users of the cluster', () => {
  it('are ordered by name in the table, and survive its encoding', () => {
    const { table } = after(change(ANN), change({ ...ANN, name: 'adam', isEnabled: false }));
    expect(table?.users?.map(({ name }) => name)).toEqual(['adam', 'ann']);
    expect(decodeClusterTable(encodeClusterTable(table!)).users).toEqual(table?.users);
  });

  it('are edited from their state in the cluster, and leave no trace when removed', () => {
    const other = { ...ANN, isOpen: true, passwordHashes: [] };
    expect(after(change(ANN), change({ ...ANN, isEnabled: false }, 'nopass')).table?.users).toEqual([other]);
    expect(after(change(ANN), remove('ann')).table).not.toHaveProperty('users');
  });

  it('produce no event if they are unchanged or already removed', () => {
    expect(decide(after(change(ANN)), change(ANN))).toEqual({ ok: true, events: [] });
    expect(decide(STATE, remove('ann'))).toEqual({ ok: true, events: [] });
  });

  it.each<[string, ClusterUser, RegExp]>([
    ['a name with a space', { ...ANN, name: 'an n' }, /1 to 128 visible characters/],
    ['no name', { ...ANN, name: '' }, /1 to 128 visible characters/],
    ['five passwords', { ...ANN, passwordHashes: Array(5).fill(ANN.passwordHashes[0]) }, /at most 4 passwords/],
    ['a password in the clear', { ...ANN, passwordHashes: ['secret'] }, /SHA-256/],
  ])('are refused with %s', (_, user, reason) => {
    expect(decide(STATE, change(user))).toMatchObject({
      ok: false,
      code: 'invalid',
      reason: expect.stringMatching(reason),
    });
  });

  it('are bounded by their size in the table, and can then still shrink', () => {
    const [state, refusal] = filled(STATE, (i) => change({ ...ANN, name: `u${i}`, basis: 2 ** 32 - 1 }, 'nocommands'));
    const growth = encodeClusterTable(state.table!).length - encodeClusterTable(STATE.table!).length;
    expect(refusal).toMatchObject({ code: 'full' });
    expect(growth).toBeLessThanOrEqual(CLUSTER_LIMITS.maxUsersBytes);
    expect(growth).toBeGreaterThan(0.85 * CLUSTER_LIMITS.maxUsersBytes);
    expect(decodeClusterTable(encodeClusterTable(state.table!)).users).toEqual(state.table!.users);
    expect(decide(state, change({ ...ANN, name: 'u0' }, 'resetpass'))).toMatchObject({ ok: true });
  });

  it('can be a hundred teams with the longest names of stores', () => {
    const [state] = filled(STATE, (i) => {
      const name = String(i).padStart(64, 'x');
      const rules = [
        'privatechannels',
        '-@admin',
        '-migrate',
        '+client|list',
        '+config|get',
        '+role',
        '+sync',
        '+replconf',
      ] as const;
      return change({ ...ANN, name }, `store=${name}`, ...rules);
    });
    expect(state.table!.users!.length).toBeGreaterThanOrEqual(100);
  });

  it('are never changed by a request with the edit "new"', () => {
    expect(decide(after(change(ANN, 'new')), change(ANN, 'new', 'nopass'))).toMatchObject({ code: 'exists' });
    expect(decide(after(change({ ...ANN, isRemoved: true })), change(ANN, 'new'))).toMatchObject({ ok: true });
  });
});

describe('the rules of users', () => {
  const RULES = [
    '-@all',
    '+get',
    'resetkeys',
    '%RW~*',
    '%R~\xff)',
    'resetchannels',
    '&a|b',
    'store=s*',
    '(~x) +set resetstores)',
  ];

  it('survive events, tables and snapshots', () => {
    const decision = decide(STATE, change(ANN, ...RULES, 'skip-sanitize-payload'));
    const state = evolveAll(STATE, decision.ok ? decision.events : []);
    const [user] = state.table!.users!;
    expect(user.rules).toMatchObject({
      root: { commands: ['-@all', '+get'], stores: ['s*'] },
      selectors: [{ stores: [] }],
    });
    expect(decodeUser(encodeUser(user))).toEqual(user);
    expect(decodeClusterTable(encodeClusterTable(state.table!)).users).toEqual([user]);
    expect(decodeClusterState(encodeClusterState(state)).table?.users).toEqual([user]);
  });

  it('are bounded for all users together', () => {
    const large = Array.from({ length: 9 }, (_, i) =>
      change({ ...ANN, name: `u${i}` }, 'resetkeys', `~${'k'.repeat(4000)}`),
    );
    expect(decide(STATE, ...large.slice(1))).toMatchObject({ ok: true });
    expect(decide(STATE, ...large)).toMatchObject({ ok: false, code: 'full' });
  });
});

describe('a new basis', () => {
  const rebase: ClusterChange = { type: 'ChangeUser', initial: ANN, edits: [], newBasis: 7 };

  it.each<[string, ClusterChange[], ClusterUser[]]>([
    ['is given to an unchanged user', [change(ANN)], [{ ...ANN, basis: 7 }]],
    ['is not given to a user that has changed meanwhile', [change(ANN, 'off')], [{ ...ANN, isEnabled: false }]],
    ['does not bring back a removed user', [change(ANN), remove('ann')], []],
  ])('%s', (_what, earlier, expected) => {
    const decision = decide(STATE, ...earlier, rebase);
    const { table } = evolveAll(STATE, decision.ok ? decision.events : []);
    expect(decodeClusterTable(encodeClusterTable(table!)).users ?? []).toEqual(expected);
  });
});
