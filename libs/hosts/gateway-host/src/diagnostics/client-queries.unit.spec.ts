import { encodeBusyReport } from '#libs/control/cluster';
import { subjectsOf } from '#libs/protocol/wire';
import { scopeRig } from '../pubsub/cluster-scope.support.spec.js';

const idsIn = (list: string) => Array.from(list.matchAll(/^id=(\d+) /gm), ([, id]) => Number(id));

describe('CLIENT LIST', () => {
  it('lists the clients of all gateways, with its filters', () => {
    const { client, one, two } = scopeRig();
    const listener = client('g2');
    listener.call('client setname far', 'subscribe c');
    const [a, b, c] = [one, two, listener].map(({ session }) => session.id);
    expect(idsIn(one.ask('client list'))).toEqual([a, b, c]);
    expect(one.ask('client list type pubsub')).toMatch(/^id=\d+ .* name=far .* sub=1 .*\n$/);
    expect(idsIn(one.ask(`client list id ${a} ${c} 999 9223372036854775807`))).toEqual([a, c]);
    const many = Array.from({ length: 20_000 }, (_, i) => String(c + i));
    expect(idsIn(one.ask(['client', 'list', 'id', ...many]))).toEqual([c]);
    one.call('multi', 'client list');
    expect(idsIn(one.ask('exec')[0])).toEqual([a, b, c]);
  });

  it('lists more clients than fit one bus message', () => {
    const { client, one } = scopeRig();
    for (let i = 0; i < 2_000; i++) client('g2');
    expect(new Set(idsIn(one.ask('client list'))).size).toBe(2_002);
  });
});

describe('CLIENT KILL', () => {
  it('closes a client of another gateway by its id', () => {
    const { one, two } = scopeRig();
    const { id } = two.session;
    expect(one.ask(`client kill id ${id} type pubsub`)).toBe(0);
    expect([one.ask(`client kill id ${id}`), one.ask(`client kill id ${id}`)]).toEqual([1, 0]);
    expect(two.session.isClosed).toBe(true);
  });

  it('closes the clients of a user on all gateways, and replies before it closes the caller', () => {
    const { client, one, two } = scopeRig();
    one.call('acl setuser app on >pw ~* &* +@all');
    const apps = ['g1', 'g1', 'g2', 'g2'].map((gatewayId) => client(gatewayId));
    for (const { call } of apps) call('auth app pw');
    expect(apps[0].ask('client kill user app skipme no')).toBe(4);
    expect([...apps.slice(1), one, two].map(({ session }) => session.isClosed)).toEqual([
      true,
      true,
      true,
      false,
      false,
    ]);
    expect(apps[0].session.isClosing).toBe(true);
  });

  it('stays at its gateway with a type alone or an address', () => {
    const { client, one, two } = scopeRig();
    client('g1');
    expect(one.ask('client kill type normal')).toBe(1);
    expect(one.ask(`client kill addr ${two.session.remoteAddress} not-name x`)).toBe(0);
    expect(two.session.isClosed).toBe(false);
  });

  it('closes the clients of all gateways by age, idle time and name', () => {
    const { cluster, client, one, two } = scopeRig();
    const idle = client('g2');
    cluster.advance(5_000);
    const young = client('g2');
    two.call('client setname far');
    expect(idsIn(one.ask(`client list maxage 5 not-id ${one.session.id} not-name far`))).toEqual([idle.session.id]);
    expect([one.ask('client kill maxage 6'), one.ask('client kill idle 5'), idle.session.isClosed]).toEqual([
      0,
      1,
      true,
    ]);
    expect([one.ask('client kill maxage 5'), two.session.isClosed, young.session.isClosed]).toEqual([1, true, false]);
  });

  it('takes more ids than fit one bus message', () => {
    const { client, one, two } = scopeRig();
    const ids = Array.from({ length: 20_000 }, (_, i) => String(5_000_000 + i));
    const all = [two.session.id, ...ids, client('g2').session.id, client('g1').session.id].map(String);
    expect(one.ask(['client', 'kill', 'not-id', ...ids])).toMatch(/filters exceed/);
    expect(one.ask(['client', 'kill', 'id', ...all])).toBe(3);
  });

  it('reports a gateway that does not reply', () => {
    const { cluster, one } = scopeRig();
    cluster.cutOff('g1', true);
    one.post('client kill user app');
    cluster.advance(1_100);
    expect(one.socket.take()).toMatch(/^-TIMEOUT no reply from the gateway g2;/);
  });
});

describe('CLIENT UNBLOCK', () => {
  it('ends a blocking command on another gateway', () => {
    const { one, two } = scopeRig();
    const unblock = (reason: string) => one.ask(`client unblock ${two.session.id} ${reason}`);
    expect(unblock('timeout')).toBe(0);
    two.call('blpop q 0');
    expect([unblock('timeout'), two.socket.take()]).toEqual([1, '*-1\r\n']);
    two.call('blpop q 0');
    expect([unblock('error'), two.socket.take()]).toEqual([1, expect.stringMatching(/^-UNBLOCKED/)]);
  });
});

describe('the clients of other gateways', () => {
  const commands = (id: number) => ['client list', `client kill id ${id}`, `client unblock ${id}`];

  it('are protected by ACL rules', () => {
    const { one, two } = scopeRig();
    one.call('acl setuser app on >pw ~* &* +@all -@admin');
    one.call('auth app pw');
    for (const command of commands(two.session.id)) expect(one.ask(command)).toMatch(/^-NOPERM/);
    expect(two.session.isClosed).toBe(false);
  });

  it.each([
    ['are awaited while their gateway is busy', true],
    ['are left out after a second while their gateway is frozen', false],
  ])('%s', (_, isBusy) => {
    const { cluster, g2, one, two } = scopeRig();
    const { queries } = g2['parts'];
    const answer = queries.onRequest.bind(queries);
    const requests = [];
    queries.onRequest = (message) => requests.push({ ...message, payload: message.payload.slice() });
    one.call('client list');
    const reporter = cluster.network.bus();
    for (let busyMs = 0; busyMs < 5_000; busyMs += 100) {
      const report = { nodeId: 'g2', incarnation: g2.incarnation, busyMs, work: 'command', commandId: 0 } as const;
      if (isBusy) reporter.publish(subjectsOf('t').busy, encodeBusyReport(report));
      cluster.advance(100);
    }
    answer(requests[0]);
    expect(idsIn(one.call())).toEqual(isBusy ? [one.session.id, two.session.id] : [one.session.id]);
  });

  it.each(['slowlog get', 'slowlog len', 'latency latest', 'latency histogram', 'hotkeys'])(
    'are awaited by %s while their gateway is busy',
    (command) => {
      const { cluster, g2, one } = scopeRig();
      const { queries } = g2['parts'];
      const answer = queries.onRequest.bind(queries);
      const requests = [];
      queries.onRequest = (message) => requests.push({ ...message, payload: message.payload.slice() });
      one.call(command);
      const reporter = cluster.network.bus();
      for (let busyMs = 0; busyMs < 5_000; busyMs += 100) {
        const report = { nodeId: 'g2', incarnation: g2.incarnation, busyMs, work: 'command', commandId: 0 } as const;
        reporter.publish(subjectsOf('t').busy, encodeBusyReport(report));
        cluster.advance(100);
      }
      expect(one.call()).toBe('');
      answer(requests[0]);
      expect(one.call()).toMatch(/^[*:]\d+\r\n/);
    },
  );

  it('are unknown in the gateway scope', () => {
    const { one, two } = scopeRig({ clientScope: 'gateway' });
    two.call('blpop q 0');
    const [list, ...counts] = commands(two.session.id).map((command) => one.ask(command));
    expect([idsIn(list), counts]).toEqual([[one.session.id], [0, 0]]);
  });
});
