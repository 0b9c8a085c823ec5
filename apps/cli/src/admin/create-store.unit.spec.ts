// Failures half-way, against scripted replies. test/cluster/team-cases.ts runs the command against a real cluster.
import { ConnectionError, ReplyError } from '#libs/tools/client';
import { createStore } from './create-store.js';
import { GatewaySession } from './gateway-session.js';
import { Output } from './output.js';

const TIMEOUT = new ReplyError('TIMEOUT no reply', 'TIMEOUT no reply');
const NO_CLUSTER = 'ERR This instance has cluster support disabled';
const ALONE = new ReplyError(NO_CLUSTER, NO_CLUSTER);
const LOST = new ConnectionError('the connection was lost');

const CLOSED = `user default on #${'0'.repeat(64)} ~* &* +@all`;

function rig(failures: Record<string, Error>, access = {}, users = [CLOSED], reports = {}) {
  const [sent, printed, rules, notes]: string[][] = [[], [], [], []];
  const gateway = new GatewaySession({ gateways: [{ host: '::1', port: 7 }], ...access }, () => undefined);
  gateway.run = async (...words) => {
    const name = words.slice(0, 2).join(' ');
    if (name === 'ACL LIST' && !(name in failures)) return users;
    const report = { 'CLUSTER HEALTH': 'hypercache_feature_level:10', ...reports }[name];
    if (report instanceof Error) throw report;
    if (report !== undefined) return report;
    sent.push(name);
    if (name === 'ACL SETUSER') rules.push(...words.slice(3));
    if (name in failures) throw failures[name];
    return 'OK';
  };
  const output = new Output({ write: (text) => printed.push(text) }, { write: (text) => notes.push(text) }, false);
  const create = (user?: string) => createStore({ gateway, output }, { store: 'shop', options: [], user });
  return { sent, printed, rules, notes, create };
}

describe('stores create', () => {
  it('creates no user without --user', async () => {
    const { sent, printed, create } = rig({});
    expect([await create(), sent, printed]).toEqual([0, ['STORE CREATE'], ['OK\n']]);
  });

  it('lets the user fetch its store with redis-cli --rdb', async () => {
    const { rules, create } = rig({});
    await create('ann');
    expect(rules.slice(rules.indexOf('-@admin'))).toEqual(expect.arrayContaining(['+sync', '+replconf']));
  });

  it.each([
    ['a cluster', { 'CLUSTER HEALTH': 'hypercache_feature_level:10' }, true, true],
    ['a cluster that may have an older gateway', { 'CLUSTER HEALTH': 'hypercache_feature_level:9' }, false, true],
    ['a cluster that does not say', { 'CLUSTER HEALTH': new ReplyError('NOPERM x', 'NOPERM x') }, false, true],
    ['a standalone server', { 'CLUSTER HEALTH': ALONE, 'INFO server': 'hypercache_version:0.9.0' }, true, false],
    ['an older one', { 'CLUSTER HEALTH': ALONE, 'INFO server': 'hypercache_version:0.8.0' }, false, false],
  ])(
    'grants STORE ALTER only where it is limited, and advises a load balancer: %s',
    async (_, reports, grants, advises) => {
      const { rules, notes, create } = rig({}, {}, [CLOSED], reports);
      await create('ann');
      expect(rules.includes('+store|alter')).toBe(grants);
      expect(notes.join().includes('run ACL SETUSER ann +slowlog')).toBe(!grants);
      expect(notes.join().includes('load balancer')).toBe(advises);
    },
  );

  it('prints a URL with TLS, an encoded user and an IPv6 address', async () => {
    const { printed, create } = rig({}, { tls: {} });
    expect(await create('a@b')).toBe(0);
    expect(printed).toEqual([expect.stringMatching(/^rediss:\/\/a%40b:[0-9a-f]{40}@\[::1\]:7\n$/)]);
  });

  it('creates no team while the user default needs no password', async () => {
    const { sent, create } = rig({}, {}, ['user default on nopass ~* &* +@all']);
    await expect(create('ann')).rejects.toThrow(/Nothing was created.*CONFIG SET requirepass/);
    expect(sent).toEqual([]);
    expect(await create()).toBe(0);
    expect(await rig({}, {}, ['user default off nopass ~* &* +@all']).create('ann')).toBe(0);
  });

  it.each(['ann', undefined])('refuses a name that confines an enabled user, with the new user %s', async (user) => {
    const others = [CLOSED, 'user eve off store=shop +@all', 'user ops on store=shop* +@all', 'user x on store=x +get'];
    const former = [
      'user bob on resetstores store=shop ~* +@all',
      'user cat on -@all (~* resetstores store=shop +get)',
    ];
    const { sent, create } = rig({}, {}, [...others, ...former]);
    await expect(create(user)).rejects.toThrow(/confined to the name shop: bob, cat\. /);
    expect(sent).toEqual([]);
    expect(await rig({}, {}, others).create(user)).toBe(0);
  });

  it('needs the right to list users only for a team', async () => {
    const { create } = rig({ 'ACL LIST': new ReplyError('NOPERM acl|list', 'NOPERM acl|list') });
    await expect(create('ann')).rejects.toThrow('NOPERM');
    expect(await create()).toBe(0);
  });

  it.each([
    [{ 'ACL SETUSER': TIMEOUT }, 1, /If the user ann was created, remove it/],
    [{ 'STORE CREATE': TIMEOUT }, 3, /No user was created\. If the store shop was created, remove it/],
    [{ 'STORE CREATE': LOST, 'ACL DELUSER': LOST }, 3, /Remove the new user with ACL DELUSER ann\. If the store/],
  ])('says what may be left after failure %#', async (failures, steps, message) => {
    const { sent, printed, create } = rig(failures);
    await expect(create('ann')).rejects.toThrow(message);
    expect([sent, printed]).toEqual([['ACL SETUSER', 'STORE CREATE', 'ACL DELUSER'].slice(0, steps), []]);
  });
});
