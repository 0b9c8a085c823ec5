import { parsed } from '../diagnostics.support.spec.js';
import { formed } from '../whole-stack.support.spec.js';
import { AuthoredCluster, fields as fieldsOf } from '../history/undo.support.spec.js';

it('says what a StoreAltered event has changed', () => {
  const cluster = formed({ nodes: 1, partitionCount: 4 });
  const client = cluster.client();
  const eventOf = (command: string) => {
    const reply = client.call(command);
    cluster.advance(100);
    expect(reply + client.socket.take()).toBe('+OK\r\n');
    const events = parsed(client.call('cluster events count 100 type store')).at(-1);
    const fields = events.findLast((event) => event.includes('StoreAltered')).at(-1);
    return ['settings', 'indexes'].map((name) => fields[fields.indexOf(name) + 1]);
  };
  expect(eventOf('store alter default maxmemory 8mb ttl 60000')).toEqual([
    'memory_limit_bytes 1073741824 -> 8388608, default_ttl_ms 0 -> 60000',
    '',
  ]);
  expect(eventOf('store alter default replicas 3')).toEqual(['replicas 1 -> 3', '']);
  expect(eventOf('ft.create items schema name text')).toEqual(['', 'created items']);
  expect(eventOf('ft.alter items schema add price numeric')).toEqual(['', 'added fields to items']);
  expect(eventOf('ft.aliasadd shop items')).toEqual(['', 'added alias shop to items']);
  expect(eventOf('ft.aliasdel shop')).toEqual(['', 'removed alias shop from items']);
  expect(eventOf('ft.dropindex items')).toEqual(['', 'dropped items']);
});

it('says who has changed a store or a user, on any gateway', () => {
  const cluster = new AuthoredCluster({ partitionCount: 4 });
  const [ops, reader] = [cluster.login('ops'), cluster.login('default', { gateway: 'g2' })];
  ops.all('store create s', 'store alter s ttl 5000', 'store drop s', 'acl setuser u', 'acl deluser u');
  ops.all('ft.create i schema t text', 'flushall', 'history-forget match x');
  const events = reader.run('cluster events count 8 type store,user').at(-1);
  const requester = { by: 'ops', byAddress: ops.address };
  expect(events.map((event) => fieldsOf(event.at(-1)))).toMatchObject(Array(8).fill(requester));
});
