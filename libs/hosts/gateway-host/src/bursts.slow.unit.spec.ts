/** Writes that arrive faster than three primaries exchange them, in a store that does not evict. */
import { coordinatorRig } from './transactions/coordinator-rig.support.spec.js';

const LIMIT_BYTES = 2 ** 21;
const ROW = 'r'.repeat(4_000);

describe.each(['one', 'quorum'])('a burst at the level %s', (consistency) => {
  let rig: ReturnType<typeof coordinatorRig>;
  beforeAll(() => {
    rig = coordinatorRig({ store: { policy: 'noeviction', memoryLimitBytes: LIMIT_BYTES, consistency } });
  });

  function burst(count: number, commandsOf: (key: string) => string[][]): string {
    const client = rig.cluster.client();
    client.call('FLUSHALL');
    rig.cluster.advance(100);
    client.post(...Array.from({ length: count }, (_, i) => commandsOf(`row:${i}`)).flat());
    let replies = '';
    rig.until(() => (replies += client.socket.take()) !== '' && client.session.awaitedReplies === 0);
    return replies;
  }

  it.each([
    ['SET', (key) => [['SET', key, ROW]]],
    ['MULTI', (key) => [['MULTI'], ['SET', key, ROW], ['EXEC']]],
    ['EVAL', (key) => [['EVAL', "return redis.call('SET', KEYS[1], ARGV[1])", '1', key, ROW]]],
  ])('of %s is accepted if it ends below the limit', (_name, commandsOf) => {
    expect(burst(420, commandsOf)).not.toContain('-');
    expect(rig.cluster.client().call('DBSIZE')).toBe(':420\r\n');
  });

  it('is refused only once the store is full', () => {
    expect(burst(700, (key) => [['SET', key, ROW]])).toContain('-OOM');
    rig.cluster.advance(100);
    for (const { host } of rig.cluster.storage.values()) {
      expect(host.stores.get(0)!.engine.usedBytes).toBeGreaterThan(0.94 * LIMIT_BYTES);
      expect(host.stores.get(0)!.engine.usedBytes).toBeLessThanOrEqual(LIMIT_BYTES);
    }
  });
});
