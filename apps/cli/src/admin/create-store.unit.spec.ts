// Failures half-way, against scripted replies. test/cluster/team-cases.ts runs the command against a real cluster.
import { ConnectionError, ReplyError } from '#libs/tools/client';
import { createStore } from './create-store.js';
import { GatewaySession } from './gateway-session.js';
import { Output } from './output.js';

const TIMEOUT = new ReplyError('TIMEOUT no reply', 'TIMEOUT no reply');
const LOST = new ConnectionError('the connection was lost');

function rig(failures: Record<string, Error>, access = {}) {
  const [sent, printed, rules]: string[][] = [[], [], []];
  const gateway = new GatewaySession({ gateways: [{ host: '::1', port: 7 }], ...access }, () => undefined);
  gateway.run = async (...words) => {
    const name = words.slice(0, 2).join(' ');
    sent.push(name);
    if (name === 'ACL SETUSER') rules.push(...words.slice(3));
    if (name in failures) throw failures[name];
    return 'OK';
  };
  const output = new Output({ write: (text) => printed.push(text) }, { write: () => undefined }, false);
  const create = (user?: string) => createStore({ gateway, output }, { store: 'shop', options: [], user });
  return { sent, printed, rules, create };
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

  it('prints a URL with TLS, an encoded user and an IPv6 address, even if INFO then fails', async () => {
    const { printed, create } = rig({ 'INFO hypercache': LOST }, { tls: {} });
    expect(await create('a@b')).toBe(0);
    expect(printed).toEqual([expect.stringMatching(/^rediss:\/\/a%40b:[0-9a-f]{40}@\[::1\]:7\n$/)]);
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
