/** A configured user with key patterns shares a nearly full store, and watches what its own writes save. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { compressible, noise } from '../../../test/support/values.js';
import { startInProcess } from './in-process.support.spec.js';

const TOKEN = '73019462858204917365502846193708';
const SHOP_TOKEN = '58264093717395028461139475860214';
const WRONG = '91827364500918273645546372819003';
/** The digits of two tokens are coded with slightly different lengths. */
const NOISE_BYTES = 4;
const folder = mkdtempSync(join(tmpdir(), 'hc-zones-'));
const file = join(folder, 'users.acl');
let service: RunningService;
let admin: RawConnection;

const writeUsers = (users: string): void => writeFileSync(file, `user default on >root ~* &* +@all\n${users}\n`);
const valueOf = (token: string, seed: number): string => `{"token":"${token}"}${compressible(seed, 0, 200)}`;

async function logIn(...login: string[]): Promise<RawConnection> {
  const client = await RawConnection.open(service.report.respPort);
  expect(await client.run('AUTH', ...login)).toBe('OK');
  return client;
}

async function start(): Promise<void> {
  service = await startInProcess({ HC_DATA_DIR: join(folder, 'data') }, ['--aclfile', file]);
  admin = await logIn('root');
}

async function stop(): Promise<void> {
  admin.close();
  await service.stop();
}

async function savedBytes(): Promise<number> {
  const reply = (await admin.run('STORE', 'INFO', 'small')) as unknown[];
  return reply[reply.indexOf('compression_saved_bytes') + 1] as number;
}

/** Returns by how many bytes the token is stored shorter than a wrong one. */
async function advantage(user: string, key: string, token: string): Promise<number> {
  const client = await logIn(user, 'pw');
  expect(await client.run('SELECT', 'small')).toBe('OK');
  const saved: number[] = [];
  for (const guess of [token, WRONG]) {
    expect(await client.run('SET', key, `{"token":"${guess}"}${'-'.repeat(64)}`)).toBe('OK');
    const before = await savedBytes();
    expect(await client.run('DEL', key)).toBe(1);
    saved.push(before - (await savedBytes()));
  }
  client.close();
  expect(Math.min(...saved)).toBeGreaterThan(0);
  return saved[0] - saved[1];
}

/** Adds noise until the store compresses values on arrival, and leaves room for a guess. */
async function fillUp(round: number): Promise<void> {
  await admin.run('SELECT', 'small');
  let count = 0;
  while ((await admin.run('SET', `noise:${round}:${count}`, noise(1_000))) === 'OK') count++;
  for (let i = 1; i <= Math.min(count, 8); i++) await admin.run('DEL', `noise:${round}:${count - i}`);
}

afterAll(async () => {
  await stop();
  rmSync(folder, { recursive: true });
});

it('reveals no token of other keys, from the start, after a checkpoint and after ACL LOAD', async () => {
  const shop = 'user shop on >pw ~shop:* +@all -@dangerous';
  writeUsers(shop);
  await start();
  await admin.run('STORE', 'CREATE', 'small', 'MAXMEMORY', '1mb');
  await admin.run('SELECT', 'small');
  for (let first = 0; first < 2_500; first += 10) {
    const seeds = Array.from({ length: 10 }, (_, i) => first + i);
    for (const [prefix, token] of [
      ['secret', TOKEN],
      ['shop', SHOP_TOKEN],
    ])
      expect(
        await admin.run('MSET', ...seeds.flatMap((seed) => [`${prefix}:{${first}}${seed}`, valueOf(token, seed)])),
      ).toBe('OK');
  }
  await fillUp(1);
  expect(await advantage('shop', 'shop:guess', TOKEN)).toBeLessThan(NOISE_BYTES);
  expect(await advantage('shop', 'shop:guess', SHOP_TOKEN)).toBeGreaterThan(NOISE_BYTES);

  expect(await admin.run('SAVE')).toBe('OK');
  await stop();
  await start();
  await fillUp(2);
  expect(await advantage('shop', 'shop:guess', TOKEN)).toBeLessThan(NOISE_BYTES);
  expect(await advantage('shop', 'shop:guess', SHOP_TOKEN)).toBeGreaterThan(NOISE_BYTES);

  writeUsers(`${shop}\nuser late on >pw ~late:* +@all`);
  expect(await admin.run('ACL', 'LOAD')).toBe('OK');
  for (const token of [TOKEN, SHOP_TOKEN])
    expect(await advantage('late', 'late:guess', token)).toBeLessThan(NOISE_BYTES);
}, 120_000);
