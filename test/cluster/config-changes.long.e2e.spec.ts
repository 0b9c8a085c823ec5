// Settings that were changed at run time survive restarts, and can be written to a file. The tests run in order on one cluster.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';
import { read, run, setting } from './config-reads.js';

fileNeeds('nats-server');

const FILE = ['# of this cluster', 'limits:', '  # for people who wait', '  request_timeout_ms: 1000', ''].join('\n');

let cluster: HyperCacheCluster;
let file: string;

beforeAll(async () => {
  cluster = await startCluster({ gateways: 2, storageNodes: 1, environment: { HC_LOG_LEVEL: 'INFO' } });
  file = join(cluster.folder, 'settings.yaml');
  writeFileSync(file, FILE);
  expect(await run(cluster.gateways[0], 'CONFIG', 'SET', 'maxclients', '77')).toBe('OK');
}, 120_000);
afterAll(() => cluster?.stop());

describe('changed settings', () => {
  it('survive restarts of the coordinator and the gateways', async () => {
    const [first, second] = cluster.gateways;
    await cluster.coordinator.kill();
    expect(await run(first, 'CONFIG', 'SET', 'maxclients', '99')).toMatch(/^-(?:CLUSTERDOWN|TIMEOUT) /);
    expect(await read(first, 'maxclients')).toEqual({ maxclients: '77' });
    await cluster.coordinator.start();
    await second.kill();
    await second.start();
    await cluster.whenReady();
    expect(await setting(second, 'limits.max_clients')).toMatchObject({ value: '77', origin: 'changed at run time' });
    expect(await run(second, 'CONFIG', 'SET', 'maxclients', '80')).toBe('OK');
    await eventually('the first gateway follows', async () => {
      expect(await read(first, 'maxclients')).toEqual({ maxclients: '80' });
    });
  });

  it('are written to the file that a gateway was started with, and take effect from that file', async () => {
    const [first] = cluster.gateways;
    expect(await run(first, 'CONFIG', 'REWRITE')).toBe('-ERR The server is running without a config file');
    const third = cluster.add('gateway', 'gateway-3', { HC_CONFIG: file });
    await third.start();
    expect(await run(third, 'CONFIG', 'SET', 'limits.request_timeout_ms', '1500')).toBe('OK');
    expect(await run(third, 'CONFIG', 'REWRITE')).toBe('OK');
    const text = readFileSync(file, 'utf8');
    expect(text).toContain(FILE.replace('1000', '1500').trimEnd());
    expect(await run(first, 'CONFIG', 'SET', 'maxclients', 'default', 'request-timeout-ms', 'default')).toBe('OK');
    await third.kill();
    await third.start();
    expect(await setting(third, 'limits.max_clients')).toMatchObject({ value: '80', origin: `${file}:5` });
    expect(await read(third, 'request-timeout-ms')).toEqual({ 'request-timeout-ms': '1500' });
    await third.terminate();
  });
});
