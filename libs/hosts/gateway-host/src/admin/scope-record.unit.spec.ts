/** The storage nodes learn the key patterns of users that only a gateway's configuration has. */
import { BLIND_SCOPE } from '#libs/commands';
import { NO_RIGHTS, recordedScopes, withRule } from '#libs/control/cluster';
import { formed } from '../whole-stack.support.spec.js';

/** Each user's password is its name. */
function configured(rules: Readonly<Record<string, string>>) {
  const entries = Object.entries(rules);
  return {
    users: new Map(entries.map(([name]) => [name, name])),
    userRules: new Map(entries.map(([name, text]) => [name, text.split(' ').reduce(withRule, NO_RIGHTS)])),
  };
}

function started() {
  const cluster = formed();
  const start = (id: string, rules: Readonly<Record<string, string>>): void => {
    if (cluster.gateways.has(id)) cluster.cutOff(id, true);
    cluster.addGateway(id, configured(rules));
    cluster.advance(1_000);
  };
  const recorded = (): readonly string[] => recordedScopes(cluster.gateways.get('g1').routing.table);
  return { cluster, start, recorded };
}

describe('the record of key scopes', () => {
  it('has the users of all gateways that write without reading everything', () => {
    const { cluster, start, recorded } = started();
    start('g2', { ann: '~shop:* +@all', bob: '~shop:* +@read', team: 'store=billing ~* +@all' });
    start('g3', { eve: 'store=logs %W~in:* %R~out:* +@all' });
    expect(recorded()).toEqual(['@logs >in:* <out:*', '~shop:*']);
    expect(cluster.client('g2').call('AUTH ann ann', 'PING')).toBe('+OK\r\n+PONG\r\n');
  });

  it('loses a scope once no gateway has it', () => {
    const { start, recorded } = started();
    start('g2', { ann: '~a:* +@all' });
    start('g3', { ann: '~a:* +@all' });
    start('g2', { ann: '~b:* +@all' });
    expect(recorded()).toEqual(['~a:*', '~b:*']);
    start('g3', { ann: '~b:* +@all' });
    expect(recorded()).toEqual(['~b:*']);
  });

  it('serves a user only once the table has its scope', () => {
    const { cluster, recorded } = started();
    const gateway = cluster.addGateway('g2', configured({ ann: '~shop:* +@all' }));
    const { scopeRecord } = gateway['parts'];
    const { change } = scopeRecord['parts'];
    const held: (() => void)[] = [];
    scopeRecord['parts'].change = (changes, onOutcome) => held.push(() => change(changes, onOutcome));
    cluster.advance(1_000);
    const client = cluster.client('g2');
    expect(client.call('AUTH ann ann', 'SET shop:1 v')).toMatch(/^\+OK\r\n-LOADING /);
    for (const send of held) send();
    cluster.advance(1_000);
    expect(recorded()).toEqual(['~shop:*']);
    expect(client.call('SET shop:1 v')).toBe('+OK\r\n');
  });

  it('keeps serving its users while an upgrade raises the feature level', () => {
    const cluster = formed({ nodes: 1, storage: { featureLevel: 9 } });
    const gateway = cluster.addGateway('g2', configured({ ann: '~shop:* +@all' }));
    const held: unknown[] = [];
    gateway['parts'].scopeRecord['parts'].change = (changes) => held.push(changes);
    cluster.advance(1_000);
    const client = cluster.client('g2');
    expect(client.call('AUTH ann ann', 'SET shop:1 v')).toBe('+OK\r\n+OK\r\n');
    cluster.cutOff('s1', true);
    cluster.addStorage('s1');
    for (let s = 0; s < 120 && held.length === 0; s++) cluster.advance(1_000);
    expect(held).toHaveLength(1);
    expect(client.call('SET shop:1 v')).toBe('+OK\r\n');
  });

  it('spans several settings, and covers all keys if the scopes do not fit', () => {
    const { start, recorded } = started();
    const tenants = (count: number) =>
      Object.fromEntries(Array.from({ length: count }, (_, i) => [`u${i}`, `~${'é'.repeat(100)}${i}:* +@all`]));
    start('g2', tenants(20));
    expect(recorded()).toHaveLength(20);
    start('g2', tenants(100));
    expect(recorded()).toEqual([BLIND_SCOPE]);
  });
});
