// Clients repeat a write after NOREPLICAS, so no write that may have run gets that error.
import { coordinatorRig, execReply, multi, withoutPauses } from '../transactions/coordinator-rig.support.spec.js';

const UNCONFIRMED = /^-TIMEOUT the write was not confirmed by enough replicas: 2 of 3 copies have it; .*unknown\r\n$/;

describe.each([
  ['over the bus', false],
  ['in the process of a storage node', true],
])('at a level that is not reached, %s', (_, sharesCalls) => {
  let rig: ReturnType<typeof coordinatorRig>;
  let key: string;
  let other: string;
  beforeAll(() => {
    rig = coordinatorRig({ sharesCalls });
    [key, other] = ['s1', 's2'].map((node) => rig.keys.find((each) => rig.primaryOf(each) === node)!);
    rig.cutOff('s3');
  });

  function replyTo(...commands: (string | string[])[]): string {
    const client = rig.cluster.client();
    client.call('CONSISTENCY ALL');
    client.post(...commands);
    let replies = '';
    rig.until(() => execReply((replies += client.socket.take())) !== '');
    return execReply(replies);
  }

  it('a write that has run gets TIMEOUT', () => {
    expect(replyTo(`INCR ${key}`)).toMatch(UNCONFIRMED);
    expect(rig.valuesOf(key)).toEqual(['1']);
  });

  it('so do a split write, a transaction and a script', () => {
    const { options } = rig.gateways[0]['parts'];
    const { transactions } = options;
    Object.assign(options, { transactions: { ...transactions, maxBytes: 16 } });
    expect(replyTo(`MSET ${key} 1 ${other} 1`)).toMatch(UNCONFIRMED);
    Object.assign(options, { transactions });
    expect(replyTo(...multi(`INCR ${key}`))).toMatch(UNCONFIRMED);
    expect(replyTo(['EVAL', "return redis.call('INCR', KEYS[1])", '1', key])).toMatch(UNCONFIRMED);
    expect(rig.valuesOf(key, other)).toEqual(['3', '1']);
  });

  it('an atomic write to several partitions fails without a change', () => {
    expect(replyTo(`MSET {${key}}2 1 {${other}}2 1`)).toMatch(/^-TRYAGAIN /);
    expect(rig.valuesOf(`{${key}}2`, `{${other}}2`)).toEqual([null, null]);
  });

  it('a read gets NOREPLICAS', () => {
    expect(replyTo(`GET ${key}`)).toMatch(/^-NOREPLICAS /);
  });

  it('a write gets TIMEOUT from a gateway that repeats nothing', () => {
    withoutPauses(rig);
    expect(replyTo(`INCR ${key}`)).toMatch(UNCONFIRMED);
  });

  it('a blocking pop keeps the element that it has taken until the level is reached', () => {
    const client = rig.cluster.client('g2');
    client.call(`RPUSH {${key}}list a`, 'CONSISTENCY ALL');
    client.post(`BLPOP {${key}}list 1`);
    rig.cluster.advance(2_000);
    expect(client.socket.take()).toBe('');
    rig.cluster.cutOff('s3', false);
    let reply = '';
    rig.until(() => (reply += client.socket.take()) !== '');
    expect(reply).toMatch(/list\r\n\$1\r\na\r\n$/);
  });
});
