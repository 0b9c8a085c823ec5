// Scripts, transactions and reads while replies are lost and primaries fail.
import { BOUNDS } from '#libs/foundation/kernel';
import { bulk, coordinatorRig, execReply, multi } from './coordinator-rig.support.spec.js';

function start() {
  const rig = coordinatorRig({ store: { consistency: 'quorum' } });
  const client = rig.cluster.client();
  const [key] = rig.keys;
  const count = ['EVAL', "return redis.call('INCR', KEYS[1])", '1', key];
  expect(client.call(count)).toBe(':1\r\n');
  const replies = (): string => {
    rig.cluster.advance(10_000);
    return client.socket.take();
  };
  return { rig, client, key, count, replies };
}

describe('a transaction with an unknown outcome', () => {
  it.each(['execute', 're:execute'])('takes effect once if its primary fails at %s', (kind) => {
    const { rig, client, key, count, replies } = start();
    const isHit = rig.interceptOnce(kind, 'drop', () => rig.cutOff(rig.primaryOf(key)));
    client.post(count, count, count, `GET ${key}`);
    expect([replies(), rig.valuesOf(key), isHit()]).toEqual([`:2\r\n:3\r\n:4\r\n${bulk(4)}`, ['4'], true]);
  });

  it('is repeated although its connection has had later replies from another partition', () => {
    const { rig, client, key, replies } = start();
    const other = rig.keys[1];
    rig.interceptOnce('execute', 'drop', () => rig.cutOff(rig.primaryOf(key)));
    client.post(...multi(`INCR ${key}`), ...multi(`INCR ${key}`), `INCR ${other}`);
    const queued = '+OK\r\n+QUEUED\r\n';
    expect([replies(), rig.valuesOf(key, other)]).toEqual([
      `${queued}*1\r\n:2\r\n${queued}*1\r\n:3\r\n:1\r\n`,
      ['3', '1'],
    ]);
  });

  it('gets its kept reply if only the reply was lost', () => {
    const { rig, client, key, replies } = start();
    rig.interceptOnce('re:execute', 'drop');
    client.post(...multi(`INCR ${key}`));
    expect([execReply(replies()), rig.valuesOf(key)]).toEqual(['*1\r\n:2\r\n', ['2']]);
  });

  it('fails with TIMEOUT if a flush has discarded its reply', () => {
    const { rig, client, key, count, replies } = start();
    rig.interceptOnce('re:execute', 'drop');
    client.post(count);
    rig.cluster.advance(100);
    expect(rig.cluster.client('g2').call('FLUSHALL')).toBe('+OK\r\n');
    expect([replies(), rig.valuesOf(key)]).toEqual([expect.stringMatching(/^-TIMEOUT/), [null]]);
  });

  it.each([false, true])('that changed nothing keeps its reply behind a later change (failover: %s)', (failsOver) => {
    const { rig, client, key, replies } = start();
    const script = (...words: string[]) => [
      'EVAL',
      'return redis.call(ARGV[1], KEYS[1], unpack(ARGV, 2))',
      '1',
      key,
      ...words,
    ];
    expect(client.call(script('EXISTS'))).toBe(':1\r\n');
    rig.cluster.network.rule = ({ subject }) => (subject.includes('.re.g1.') ? 'drop' : 'deliver');
    client.post(script('SETNX', 'late'), script('DEL'));
    rig.cluster.advance(100);
    rig.cluster.network.release();
    if (failsOver) rig.cutOff(rig.primaryOf(key));
    expect([replies(), rig.valuesOf(key)]).toEqual([':0\r\n:1\r\n', [null]]);
  });

  it('that changed nothing does not return an older state than a repeated one before it', () => {
    const { rig, client, key, replies } = start();
    const read = (bytes: number) => [
      'EVAL',
      "return {redis.call('GET', KEYS[1]), ('x'):rep(ARGV[1])}",
      '1',
      key,
      `${bytes}`,
    ];
    client.call(read(0));
    rig.cluster.network.rule = ({ subject }) => (subject.includes('.re.g1.') ? 'drop' : 'deliver');
    client.post(read(BOUNDS.maxUnloggedReplyBytes), read(0));
    rig.cluster.advance(100);
    rig.cluster.network.release();
    expect(rig.cluster.client('g2').call(`SET ${key} new`)).toBe('+OK\r\n');
    expect(replies().match(/new/g)).toHaveLength(2);
  });

  it.each([false, true])('does not see a later plain command of its connection (failover: %s)', (failsOver) => {
    const { rig, client, key, replies } = start();
    rig.interceptOnce('re:execute', 'drop');
    client.post(...multi(`SETNX ${key} late`));
    rig.cluster.advance(100);
    client.post(`DEL ${key}`);
    rig.cluster.advance(100);
    if (failsOver) rig.cutOff(rig.primaryOf(key));
    expect([execReply(replies()), rig.valuesOf(key)]).toEqual(['*1\r\n:0\r\n:1\r\n', [null]]);
  });
});
