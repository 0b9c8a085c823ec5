/** What `doctor` makes of the statistics of histories. */
import { ReplyError } from '#libs/tools/client';
import type { ClusterState } from './cluster-state.js';
import { diagnose } from './diagnosis.js';
import { historyFindings, withNodeReports } from './history-findings.js';

const [NOW_MS, HOUR_MS, MIB] = [Date.parse('2027-01-01T12:00:00Z'), 3_600_000, 2 ** 20];
const STORE = { name: 'orders', history_ms: 24 * HOUR_MS, max_history_bytes: 1024 * MIB };

/** Only s2 reports the values, and it replies twice. */
function storesWith(values: object, names = ['orders']) {
  const report = (node: string, own: object) => [node, [['orders', Object.entries(own).flat(), []]]];
  const gateway = { run: async () => [report('s1', {}), report('s2', values), report('s2', values), ['s3', []]] };
  return withNodeReports(
    gateway,
    names.map((name) => ({ ...STORE, name, ...values })),
  );
}

const findingsOf = async (values: object, names?: string[]) => historyFindings(await storesWith(values, names), NOW_MS);

it.each([
  ['a store without statistics', {}],
  ['a young history', { history_since_ms: NOW_MS, history_needed_bytes: 512 * MIB }],
  ['a limit that has grown', { history_needed_bytes: 2000 * MIB, history_limit_bytes: 8000 * MIB }],
  ['heavy writes', { history_lag_bytes: 40 * MIB }],
  ['a join', { history_awaited_shards: 9, history_lag_bytes: 100 * MIB }],
  ['a history that is off', { history_ms: 0, history_lost_shards: 1 }],
])('finds nothing for %s', async (_name, values) => {
  expect(await findingsOf(values)).toEqual([]);
});

it.each([
  ['history-damaged', 'warning', { history_damaged_shards: 2, history_repairs: 1 }],
  ['history-repaired', 'notice', { history_repairs: 3 }],
  ['history-files-repaired', 'notice', { history_file_repairs: 1 }],
  ['history-disk-failing', 'warning', { history_failing_nodes: 1, history_lag_bytes: 100 * MIB }],
  ['history-lagging', 'warning', { history_lag_bytes: 100 * MIB }],
  ['history-suspended', 'warning', { history_suspended_nodes: 1, history_needed_bytes: 2000 * MIB }],
  ['history-lost', 'warning', { history_lost_shards: 1, history_loss_cause: 'of-a-later-release' }],
])('reports %s as a %s, and names the node if the user may ask for it', async (code, severity, values) => {
  expect(await findingsOf(values)).toMatchObject([
    { code, severity, node: 's2', problem: expect.stringContaining(' on s2 ') },
  ]);
  const refusing = { run: () => Promise.reject(new ReplyError('refused', 'NOPERM no permission')) };
  const unnamed = historyFindings(await withNodeReports(refusing, [{ ...STORE, ...values }]), NOW_MS);
  expect(unnamed.map((finding) => [finding.code, finding.node])).toEqual([[code, undefined]]);
});

it('says what is lost, why and until when', async () => {
  const values = { history_lost_shards: 3, history_lost_ms: NOW_MS - HOUR_MS, history_loss_cause: 'damaged' };
  const [{ problem, action }] = await findingsOf(values);
  expect(problem).toMatch(/before 2027-01-01T11:00:00\S* in 3 partitions, because its files were damaged/);
  expect(action).toMatch(/^Check the disk.*complete again at 2027-01-02T11:00:00/);
});

it.each([
  [513, '2gb'],
  [1200, '4gb'],
])('advises a limit for %i MiB of values: %s', async (mebibytes, limit) => {
  for (const cutMs of [0, NOW_MS]) {
    const [{ problem, action }] = await findingsOf({ history_needed_bytes: mebibytes * MIB, history_cut_ms: cutMs });
    expect(action).toContain(`STORE ALTER orders MAXHISTORY ${limit}.`);
    expect(problem + action).toContain('the whole history is discarded');
  }
});

it('reports a failing disk once for all stores, and does not call its node slow', async () => {
  const members = ['s1', 's2'].map((id) => ({ id, role: 'storage-node', state: 'up' }));
  const state = { info: { slow_nodes: 's1,s2' }, leader: 'c1', members, underReplicated: 0 } as unknown as ClusterState;
  expect(diagnose(state, await storesWith({ history_failing_nodes: 1 }, ['orders', 'carts']))).toMatchObject([
    { code: 'node-slow', node: 's1' },
    { code: 'history-disk-failing', node: 's2' },
  ]);
});
