import { bulk, execReply, multi } from '../transactions/coordinator-rig.support.spec.js';
import { hotRig } from './hot-rig.support.spec.js';

describe.each([1, 3])('a hot key with %i replicas', (replicas) => {
  const withKey = () => {
    const rig = hotRig({ store: { replicas } });
    rig.writer.call('SET k old');
    rig.heat('GET k');
    return rig;
  };

  it('is answered by the gateway, and has its new value after a write at another', () => {
    const { read, writer } = withKey();
    expect(read('GET k')).toEqual({ reply: bulk('old'), hits: 1 });
    expect(writer.call('SET k new')).toBe('+OK\r\n');
    expect(read('GET k')).toEqual({ reply: bulk('new'), hits: 0 });
  });

  it.each([
    ['a transaction', multi('SET k new')],
    ['a script with an undeclared key', [['EVAL', "redis.call('SET', 'k', 'new')", '0']]],
    ['a write across partitions', ['MSET k new a 1 b 2 c 3']],
    ['a flush', ['FLUSHALL', 'SET k new']],
  ])('stays unchanged by %s until the gateway has given it up', (_, commands) => {
    const { cluster, read, writer, onRevocations } = withKey();
    onRevocations(() => 'keep');
    expect(execReply(writer.call(...commands))).toBe('');
    expect(read('GET k')).toEqual({ reply: bulk('old'), hits: 1 });
    onRevocations(() => 'deliver');
    cluster.network.release();
    cluster.advance(20);
    expect(writer.socket.take()).not.toMatch(/^(?:-|$)/);
    expect(read('GET k').reply).toBe(bulk('new'));
  });

  it('delays a write once, by under a second, if the gateway is cut off', () => {
    const { cluster, writer, reader } = withKey();
    cluster.cutOff('g1', true);
    expect(writer.call('SET k new', 'SET later 1')).not.toContain('+OK');
    cluster.advance(500);
    expect(writer.socket.take()).toBe('+OK\r\n+OK\r\n');
    expect(reader.call('GET k')).not.toBe(bulk('old'));
    expect(writer.call('SET k newer')).toBe('+OK\r\n');
  });
});
