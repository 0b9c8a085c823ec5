/** The ACL file of a whole standalone service in this process, together with the users that are changed at run time. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { startInProcess } from './in-process.support.spec.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-acl-file-'));
const file = join(folder, 'users.acl');
const ADMIN = 'user default on >root ~* &* +@all\n';
let service: RunningService | undefined;
let admin: RawConnection;

const write = (users: string): void => writeFileSync(file, `${ADMIN}${users}\n`, { mode: 0o640 });
const run = (line: string): Promise<unknown> => admin.run(...line.split(' '));
const open = (): Promise<RawConnection> => RawConnection.open(service!.report.respPort);

async function stop(): Promise<void> {
  admin?.close();
  await service?.stop();
}

async function restart(...flags: string[]): Promise<void> {
  await stop();
  const listed = JSON.stringify([{ name: 'listed', password: 'pw' }]);
  service = await startInProcess({ HC_DATA_DIR: join(folder, 'data'), HC_SECURITY_USERS: listed }, [
    '--aclfile',
    file,
    ...flags,
  ]);
  admin = await open();
  expect(await run('AUTH root')).toBe('OK');
}

async function passwordsOf(user: string): Promise<string[]> {
  const client = await open();
  const accepted: string[] = [];
  for (const password of ['one', 'two', 'three'])
    if ((await client.run('AUTH', user, password)) === 'OK') accepted.push(password);
  client.close();
  return accepted;
}

afterAll(async () => {
  await stop();
  rmSync(folder, { recursive: true });
});

describe('an ACL file', () => {
  it('wins at a restart for the users that have changed in it, but a user that is off stays off', async () => {
    write('user app on >one ~* +get\nuser gone on >one\nuser kept on >one\nuser locked on >one');
    await restart();
    for (const name of ['app', 'gone', 'kept']) expect(await run(`ACL SETUSER ${name} resetpass >two`)).toBe('OK');
    expect(await run('ACL SETUSER locked off')).toBe('OK');
    write('user app on >three ~* +get\nuser kept on >one\nuser locked on >three');
    await restart();
    const passwords = await Promise.all(['app', 'gone', 'kept', 'locked'].map(passwordsOf));
    expect(passwords).toEqual([['three'], [], ['two'], []]);
  });

  it('is read by ACL LOAD, which discards changes and applies to open connections', async () => {
    expect(await run('ACL SETUSER extra on >one')).toBe('OK');
    write('user app on >one ~* +get +blpop\nuser kept on >one\nuser locked on >three');
    expect(await run('ACL LOAD')).toBe('OK');
    const passwords = await Promise.all(['app', 'extra', 'kept', 'locked'].map(passwordsOf));
    expect(passwords).toEqual([['one'], [], ['one'], ['three']]);
    const client = await open();
    await client.run('AUTH', 'app', 'one');
    const blocked = client.run('BLPOP', 'jobs', '0');
    while (!String(await run('INFO clients')).includes('blocked_clients:1'));
    write('user app on >one ~other +get +blpop');
    expect(await run('ACL LOAD')).toBe('OK');
    expect([await blocked, await client.run('GET', 'jobs')].map(String)).toEqual(
      Array(2).fill(expect.stringContaining('NOPERM')),
    );
    client.close();
  });

  it.each(['user app on >two +nosuch', 'usr app on >two', 'user', 'user app on >two\nuser app on >three'])(
    'with %j is refused by ACL LOAD, and changes nothing',
    async (users) => {
      write(users);
      expect(String(await run('ACL LOAD'))).toMatch(/was not loaded.*users\.acl:\d/);
      expect(await passwordsOf('app')).toEqual(['one']);
    },
  );

  it('is written by ACL SAVE with all rules, and brings back a deleted user', async () => {
    const rules = 'on >one >two store=a* %R~r* &news +@read -keys +config|get (~w* resetstores +set)';
    expect(await run(`ACL SETUSER reader ${rules}`)).toBe('OK');
    const list = await run('ACL LIST');
    expect(await run('ACL SAVE')).toBe('OK');
    expect(readFileSync(file, 'utf8')).not.toMatch(/>|listed/);
    expect(statSync(file).mode & 0o007).toBe(0);
    expect([await run('ACL DELUSER reader'), await passwordsOf('reader')]).toEqual([1, []]);
    expect([await run('ACL LOAD'), await run('ACL LIST')]).toEqual(['OK', list]);
  });

  it('decides about a saved user at the next start', async () => {
    for (const line of ['SETUSER saved on >one', 'DELUSER reader', 'SAVE']) await run(`ACL ${line}`);
    expect(readFileSync(file, 'utf8')).toMatch(/^(?:user (?:app|default|saved) .*\n){3}$/);
    write('user reader on >three');
    await restart();
    expect([await passwordsOf('saved'), await passwordsOf('reader')]).toEqual([[], ['three']]);
  });

  it('keeps rules for databases, and the channels of acl-pubsub-default', async () => {
    write('user one on nopass ~* +get db=2,1 (+set resetdbs) (resetchannels db=3 alldbs)\nuser two &a\nuser reader');
    await restart('--acl-pubsub-default', 'allchannels');
    for (const line of [
      'LOAD',
      'DELUSER reader',
      'SETUSER reader (+get)',
      'SETUSER fresh',
      'SETUSER again resetchannels reset',
      'SAVE',
    ])
      expect(String(await run(`ACL ${line}`))).toMatch(/^(?:OK|1)$/);
    expect(
      readFileSync(file, 'utf8')
        .trim()
        .split('\n')
        .filter((line) => !line.includes('default')),
    ).toEqual([
      'user again off sanitize-payload &* -@all',
      'user fresh off &* -@all',
      'user one on nopass ~* &* db=1,2 -@all +get (&* resetdbs -@all +set) (resetchannels -@all)',
      'user reader off &* -@all (&* -@all +get)',
      'user two off resetchannels &a -@all',
    ]);
    expect(String(await run('CONFIG GET acl-pubsub-default'))).toContain('allchannels');
    expect(String(await run('CONFIG SET acl-pubsub-default resetchannels'))).toContain('immutable');
    expect([await run('ACL DELUSER again'), await run('ACL SAVE')]).toEqual([1, 'OK']);
    const list = await run('ACL LIST');
    await restart();
    expect([await run('ACL LOAD'), await run('ACL LIST')]).toEqual(['OK', list]);
  });

  it('holds a hundred teams, which are more than one request can change', async () => {
    const teams = Array.from({ length: 100 }, (_, i) => `team${i}`);
    for (const team of teams) {
      expect(await run(`STORE CREATE ${team} MAXMEMORY 1gb`)).toBe('OK');
      expect(await run(`ACL SETUSER ${team} new on >one store=${team} ~* &* privatechannels +@all -@admin`)).toBe('OK');
    }
    const list = await run('ACL LIST');
    expect(await run('ACL SAVE')).toBe('OK');
    await restart();
    expect([await run('ACL LOAD'), await run('ACL LIST')]).toEqual(['OK', list]);
    expect(await passwordsOf('team99')).toEqual(['one']);
  });
});
