import { AuthoredCluster, fields } from './undo.support.spec.js';

describe('a shortened retention', () => {
  function withPast(historyMs: number) {
    const cluster = new AuthoredCluster({ store: { historyMs } });
    const client = cluster.login();
    client.run('set a old');
    const then = cluster.mark();
    client.run('set a new');
    return { cluster, client, past: () => client.run(`getat a ${then}`) };
  }

  it('can be corrected, even after a second slip and restarts', () => {
    const { cluster, client, past } = withPast(86_400_000);
    for (const slip of ['30', '7']) {
      expect(client.run(`store alter default history ${slip}`)).toBe('OK');
      cluster.advance(5_000);
      expect(past()).toBe('old');
    }
    for (const node of ['s1', 's2', 's3']) cluster.restart(node);
    expect(client.run('store alter default history 30days')).toBe('OK');
    expect(past()).toBe('old');
  });

  it('takes effect after the old retention, if that is less than five minutes', () => {
    const { cluster, client } = withPast(10_000);
    client.run('store alter default history 1s');
    cluster.advance(9_000);
    const then = cluster.mark();
    client.run('set a newest');
    cluster.advance(6_000);
    expect(client.run(`getat a ${then}`)).toMatch(/^-TRIMMED /);
  });

  it('gets a warning if its unit is in doubt, until it is set with a clear one', () => {
    const { cluster, client } = withPast(86_400_000);
    const warningAfter = (retention: string) => {
      expect(client.run(`store alter default history ${retention}`)).toBe('OK');
      return fields(client.run('store info default')).history_warning;
    };
    for (const retention of ['30', '86400', '1M']) expect(warningAfter(retention)).toContain('M means minutes');
    for (const retention of ['1m', '3600000', '0']) expect(warningAfter(retention)).toBeUndefined();
    expect(client.run('store create other history 3600')).toBe('OK');
    const logged = cluster.logger.lines.filter(({ message }) => message.includes('M means minutes'));
    expect(logged.map(({ level }) => level)).toEqual(Array(4).fill('WARN'));
  });
});

it('says when a time looks like Unix seconds', () => {
  const client = new AuthoredCluster().login();
  for (const command of ['getat a $', 'restore-to $ match *', 'undo from $ match *', 'undo from now until $ match *'])
    expect(client.run(command.replace('$', '1700000000'))).toContain('looks like Unix seconds');
  expect(client.run('getat a now-1h')).toMatch(/^-TRIMMED .*Z$/);
});
