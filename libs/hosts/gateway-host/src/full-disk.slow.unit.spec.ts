/** A storage node whose disk is full hands its partitions over to replicas that can write. */
import { storeFromPreset } from '#libs/control/cluster';
import { manyKeys, formed } from './whole-stack.support.spec.js';

const KEYS = manyKeys(600);

function replicatedCluster(partitionCount: number) {
  const store = storeFromPreset('general', { name: 'default', memoryLimitBytes: 0 });
  const cluster = formed({
    isKept: true,
    partitionCount,
    stores: [{ ...store, replicas: 3, consistency: 'quorum', failover: 'safe' }],
  });
  const client = cluster.client();
  const run = (commands: string[]): string[] => {
    client.post(...commands);
    let text = '';
    for (let i = 0; i < 400 && text.split(/^[-+$]/m).length <= commands.length; i++) {
      cluster.advance(10);
      text += client.socket.take();
    }
    return text.split('\r\n').slice(0, -1);
  };
  const write = (keys: string[], value: string) => run(keys.map((key) => `SET ${key} ${value}`));
  return { cluster, run, write };
}

describe('a storage node with a full disk', () => {
  it('hands all its partitions over within 5 s, and loses no acknowledged write', () => {
    const { cluster, run, write } = replicatedCluster(256);
    const kept = KEYS.map((key) => `kept:${key}`);
    expect(new Set(write(kept, 'before'))).toEqual(new Set(['+OK']));

    cluster.fullDisks.add('s1');
    const deadlineMs = cluster.network.time.monotonicMs() + 5_000;
    write(KEYS, 'first');
    expect(write(KEYS, 'first').some((reply) => reply.startsWith('-MISCONF'))).toBe(true);
    cluster.advance(deadlineMs - cluster.network.time.monotonicMs() - 200);

    expect(new Set(write(KEYS, 'second'))).toEqual(new Set(['+OK']));
    expect(cluster.network.time.monotonicMs()).toBeLessThanOrEqual(deadlineMs);
    expect(cluster.shares[0]).toBe(0);
    expect(new Set(run(kept.map((key) => `GET ${key}`)))).toEqual(new Set(['$6', 'before']));
  });

  it('leads again once its disk has worked for a minute', () => {
    const { cluster, run, write } = replicatedCluster(16);
    cluster.fullDisks.add('s1');
    write(KEYS, 'first');
    cluster.advance(5_000);
    expect(new Set(write(KEYS, 'second'))).toEqual(new Set(['+OK']));

    cluster.fullDisks.clear();
    cluster.advance(30_000);
    expect(cluster.shares[0]).toBe(0);
    cluster.advance(60_000);
    expect(cluster.shares[0]).toBeGreaterThanOrEqual(5);
    expect(new Set(run(KEYS.map((key) => `GET ${key}`)))).toEqual(new Set(['$6', 'second']));
  });

  it('keeps its partitions, and serves reads, if no replica can write either', () => {
    const { cluster, run, write } = replicatedCluster(16);
    write(KEYS, 'first');
    const shares = cluster.shares;
    for (const nodeId of cluster.storage.keys()) cluster.fullDisks.add(nodeId);
    write(
      manyKeys(100).map((key) => `other:${key}`),
      'lost',
    );
    cluster.advance(10_000);

    expect(cluster.shares).toEqual(shares);
    expect(run(['CONSISTENCY ONE GET key:1'])).toEqual(['$5', 'first']);
  });
});
