import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TableSetting } from '#libs/control/cluster';
import { loadConfig, RuntimeConfig, SettingOrder } from '../index.js';

const PATH = 'limits.max_clients';
let folder: string;
let table: { settings: TableSetting[]; tableVersion: number };
let warnings: string[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-setting-order-'));
  table = { settings: [], tableVersion: 1 };
  warnings = [];
});
afterEach(() => rmSync(folder, { recursive: true }));

function start(role, configured?: string, settings = table.settings): RuntimeConfig {
  const argv = configured === undefined ? [] : ['--maxclients', configured];
  const config = loadConfig({ argv, env: { HC_DATA_DIR: folder }, role });
  const node = new RuntimeConfig(config, new SettingOrder(config, role, (line) => warnings.push(line)));
  node.follow(settings);
  return node;
}

function set(value: string, gateway: RuntimeConfig, ...others: RuntimeConfig[]): void {
  const changes = [{ path: PATH, value }];
  const settings = [...changes, ...gateway.stampsOf(changes, table)];
  table = { settings, tableVersion: table.tableVersion + 1 };
  for (const node of [gateway, ...others]) node.follow(settings);
}

const valueOf = (node: RuntimeConfig): number => node.current.limits.maxClients;

it('keeps a change on a gateway until it starts with another value', () => {
  set('7', start('gateway', '100'));
  expect(['100', undefined, '200'].map((each) => valueOf(start('gateway', each)))).toEqual([7, 7, 200]);
  expect(warnings).toEqual([`the configured value of ${PATH} replaces its earlier change at run time`]);
});

it('lets a flag with the default value replace a change', () => {
  const gateway = start('gateway');
  const byDefault = valueOf(gateway);
  set('7', gateway);
  expect(valueOf(start('gateway', String(byDefault)))).toBe(byDefault);
});

it.each(['storage-node', 'coordinator'])('compares a %s with its own earlier configuration', (role) => {
  const gateway = start('gateway');
  set('6', gateway);
  const older = table.settings;
  set('7', gateway, start(role, '100'));
  expect(valueOf(start(role, '100'))).toBe(7);
  const replaying = start(role, '200', older);
  replaying.follow(table.settings);
  expect([valueOf(replaying), valueOf(gateway)]).toEqual([200, 7]);
  const node = start(role, '100');
  expect(valueOf(node)).toBe(100);
  set('7', gateway, node);
  expect([valueOf(node), valueOf(start(role, '100'))]).toEqual([7, 7]);
});

it('keeps and reports a change of an earlier release, until the configuration changes', () => {
  table.settings = [{ path: PATH, value: '7' }];
  expect(valueOf(start('standalone', '100'))).toBe(7);
  expect(warnings).toEqual([expect.stringContaining(`CONFIG SET ${PATH} default`)]);
  expect(valueOf(start('standalone', '200'))).toBe(200);
});

it('follows the changes and warns if its file is damaged', () => {
  set('7', start('standalone', '100'));
  writeFileSync(join(folder, 'setting-bases.json'), '[nul');
  expect(valueOf(start('standalone', '100'))).toBe(7);
  expect(warnings).toEqual([expect.stringMatching(/^cannot read .*setting-bases\.json/)]);
});
