import { type Cluster, formed, manyKeys } from '../whole-stack.support.spec.js';

const sets = (count: number): string[][] => manyKeys(count).map((key) => ['set', key, 'v']);

/** Sends commands, and advances the time until all are answered. */
function finish(cluster: Cluster, client: ReturnType<Cluster['client']>, ...commands: (string | string[])[]): string {
  let text = client.call(...commands);
  for (let ms = 0; ms < 20_000 && client.session.unanswered > 0; ms++) cluster.advance(1);
  text += client.socket.take();
  return text;
}

describe('SAVE', () => {
  it('replies once every node has a checkpoint with the earlier writes', () => {
    const cluster = formed({ isKept: true });
    const client = cluster.client();
    expect(finish(cluster, client, ...sets(50), 'save')).toBe('+OK\r\n'.repeat(51));
    const saved = client.call('info persistence');
    expect(saved).toContain('rdb_changes_since_last_save:0\r\nrdb_bgsave_in_progress:0\r\n');
    expect(saved).toContain('rdb_saves:3\r\naof_enabled:1\r\n');
    expect(saved).toContain(`rdb_last_save_time:${client.call('lastsave').slice(1)}`);
    expect(client.call('set a 1', 'info persistence')).toContain('rdb_changes_since_last_save:1\r\n');
  });

  it('does not count a checkpoint that began before it', () => {
    const cluster = formed({ nodes: 1, isKept: true });
    const [first, second] = [cluster.client(), cluster.client()];
    cluster.diskFault = (_, path) => {
      if (path.includes('checkpoint') && second.session.totalCommands === 0) second.post('set late 1', 'save');
      return undefined;
    };
    expect(finish(cluster, first, 'bgsave')).toContain('+Background');
    cluster.advance(300);
    expect(finish(cluster, second, 'ping')).toBe('+OK\r\n+OK\r\n+PONG\r\n');
    expect(first.call('info persistence')).toMatch(/rdb_changes_since_last_save:0\r\n[^]*rdb_saves:2\r\n/);
  });

  it('shares checkpoints between concurrent callers', () => {
    const cluster = formed({ nodes: 1, isKept: true });
    const clients = Array.from({ length: 20 }, () => cluster.client());
    for (const client of clients) client.post('save');
    cluster.advance(1_000);
    expect(clients.map(({ socket }) => socket.take()).join('')).toBe('+OK\r\n'.repeat(20));
    expect(clients[0].call('info persistence')).toContain('rdb_saves:2\r\n');
  });

  it('fails if a checkpoint cannot be written, and succeeds once it can', () => {
    const cluster = formed({ nodes: 1, isKept: true });
    const client = cluster.client();
    cluster.diskFault = (_, path) => (path.includes('checkpoint') ? 'io' : undefined);
    expect(finish(cluster, client, 'save')).toMatch(/^-ERR a storage node could not write its checkpoint/);
    expect(client.call('info persistence')).toContain('rdb_last_bgsave_status:err');
    cluster.diskFault = () => undefined;
    expect(finish(cluster, client, 'save')).toBe('+OK\r\n');
    expect(client.call('info persistence')).toContain('rdb_last_bgsave_status:ok');
  });

  it('fails without persistence, and when the gateway stops', () => {
    expect(formed().client().call('save')).toMatch(/^-ERR nothing is kept on disk/);
    const cluster = formed({ nodes: 1, isKept: true });
    const client = cluster.client();
    expect(client.call('save')).toBe('');
    cluster.gateways.get('g1')?.stop(() => undefined);
    expect(finish(cluster, client, 'save')).toMatch(/^(?:-ERR the gateway is shutting down.*\r\n){2}$/);
  });
});

describe('CONFIG SET save and appendonly', () => {
  it.each([
    [true, 'yes', 'no'],
    [false, 'no', 'yes'],
  ])('accept only what is in effect on the storage nodes (persistence %s)', (isKept, current, other) => {
    const { call } = formed({ isKept }).client();
    expect(call(['config', 'set', 'save', '', 'appendonly', current.toUpperCase()])).toBe('+OK\r\n');
    expect(call(`config set appendonly ${other}`)).toMatch(
      /^-ERR .*'appendonly'.*cannot be turned o(?:n|ff) at run time/,
    );
    expect(call('config set appendonly maybe')).toMatch(/must be 'yes' or 'no'/);
    expect(call(['config', 'set', 'save', '60 1'])).toMatch(
      isKept ? /^\+OK/ : /^-ERR .*snapshot schedules are not supported/,
    );
    expect(call('config get save').includes('60 1')).toBe(isKept);
    call(['config', 'set', 'save', '']);
    expect(call('config set save 60')).toMatch(/Invalid save parameters/);
    expect(call('config get appendonly save')).toMatch(
      new RegExp(`appendonly\r\n\\$\\d\r\n${current}\r\n\\$4\r\nsave\r\n\\$0`),
    );
  });

  it('do not promise a log that only some nodes have', () => {
    const cluster = formed({ isKept: true });
    cluster.addStorage('s4', { persistence: undefined } as never);
    cluster.advance(3_000);
    const { call } = cluster.client();
    expect(call('config get appendonly')).toContain('no');
    for (const value of ['yes', 'no'])
      expect(call(`config set appendonly ${value}`)).toMatch(/only some storage nodes/);
  });
});
