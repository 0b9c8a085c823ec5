/** Feed readers of replicated stores see exactly the committed changes, also across a change of primary. */
import { NODES, ReplicatedBench } from '../../replication/replicated-bench.support.spec.js';
import { type ChangesAnswer, decodeChangesAnswer, encodeChangesAsked, FIRST_ID } from '#libs/data/change-feed';
import { joinRecords } from '#libs/data/events';
import { utf8Text } from '#libs/foundation/kernel';
import { MIB, SUBJECTS } from '../../storage-bench.support.spec.js';
import { FeedFollower } from './feed-follower.support.spec.js';

const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;

let gateways = 0;

function write(rig: ReplicatedBench, node: string, keys: readonly string[]): void {
  const gateway = rig.bench.gateway(node, 1, `g${++gateways}`);
  for (const key of keys) expect(gateway.call(['set', key, '1'])).toEqual(['+OK\r\n']);
  rig.wait(50);
}

const keysFrom = (first: number, count: number): string[] => Array.from({ length: count }, (_, i) => `key${first + i}`);

/** s2 leads, and has published eight changes to JetStream. */
function published() {
  const stream = { maxBytes: 0, maxAgeMs: 0, replicas: 1 };
  const rig = new ReplicatedBench({ changes: { publish: true, stream } }, { changes: 'keys' });
  const { jetStream } = rig.bench;
  rig.lead('s2');
  write(rig, 's2', keysFrom(0, 8));
  rig.wait(1_000);
  return { rig, jetStream };
}

/** s3 becomes an owner after 25 writes, of which the follower has seen 5. */
function copyLate(rig: ReplicatedBench, follower: FeedFollower): void {
  rig.own(['s1', 's2']);
  write(rig, 's1', keysFrom(0, 5));
  follower.poll(NODES);
  write(rig, 's1', keysFrom(5, 20));
  rig.learn('s3', 1);
  rig.wait(1_000);
  rig.own(NODES);
}

describe('the changes of a replicated store', () => {
  it('mark the changes of a transaction and its last one, but not those of a plain command', () => {
    const rig = new ReplicatedBench({}, { changes: 'values' });
    const follower = new FeedFollower(rig.bench);
    const gateway = rig.bench.gateway();
    gateway.call(['mset', '{t}a', '1', '{t}b', '1']);
    rig.bench.hosts.get('s1')!.onEvents = (events) => joinRecords(events, 0);
    gateway.call(['set', '{t}a', '2'], ['del', '{t}b']);
    gateway.call(['set', '{t}c', '3']);
    rig.wait(50);
    rig.lead('s2');
    follower.poll(NODES);
    expect(follower.changes.map(({ key, old_value, transaction }) => [key, old_value, transaction])).toEqual([
      ['{t}a', undefined, undefined],
      ['{t}b', undefined, undefined],
      ['{t}a', '1', 'continues'],
      ['{t}b', '1', 'ends'],
      ['{t}c', undefined, 'ends'],
    ]);
  });

  it('are shown once a majority has them, so that a failover undoes none that was seen', () => {
    const rig = new ReplicatedBench({}, { changes: 'keys' });
    const { bench } = rig;
    const follower = new FeedFollower(bench);
    write(rig, 's1', ['a']);
    follower.poll(NODES);
    expect(follower.keys).toEqual(['a']);

    for (const other of ['s2', 's3']) bench.setReachable(other, false);
    write(rig, 's1', ['alone']);
    follower.poll(['s1']);
    expect(follower.keys).toEqual(['a']);
  });

  it.each([
    ['in memory', {}],
    ['in their logs', { persistence: PERSISTENCE }],
  ])('continue at the next primary, on nodes that keep them %s', (_, options) => {
    const rig = new ReplicatedBench(options, { changes: 'keys' });
    const { bench } = rig;
    const follower = new FeedFollower(bench);
    write(rig, 's1', keysFrom(0, 10));
    follower.poll(NODES);
    write(rig, 's1', keysFrom(10, 10));
    bench.kill('s1');
    rig.lead('s2');
    write(rig, 's2', keysFrom(20, 10));
    follower.poll(['s2', 's3']);
    expect(follower.trimmed).toBeUndefined();
    expect(follower.keys).toEqual(keysFrom(0, 30));
  });

  it('from before the primary had a replica are supplied by the owners that had one', () => {
    const rig = new ReplicatedBench({}, { changes: 'keys' });
    const { bench } = rig;
    const follower = new FeedFollower(bench);
    copyLate(rig, follower);
    write(rig, 's1', keysFrom(25, 5));
    rig.lead('s3');
    write(rig, 's3', keysFrom(30, 5));
    for (let i = 0; i < 3; i++) follower.poll(NODES);
    expect(follower.trimmed).toBeUndefined();
    expect(follower.keys).toEqual(keysFrom(0, 35));
  });

  it('include those that preceded an empty snapshot of the primary', () => {
    const rig = new ReplicatedBench({ persistence: PERSISTENCE, backlogBytes: 64 }, { changes: 'keys' });
    const follower = new FeedFollower(rig.bench);
    const keys = keysFrom(0, 8);
    rig.own(['s1', 's2']);
    write(rig, 's1', keys.slice(0, 2));
    follower.poll(NODES);
    rig.wait(50);
    write(rig, 's1', keys.slice(2));
    const gateway = rig.bench.gateway('s1', 1, `g${++gateways}`);
    for (const key of keys) expect(gateway.call(['del', key])).toEqual([':1\r\n']);
    rig.learn('s3', 1);
    rig.wait(1_000);
    rig.own(NODES);
    rig.lead('s3');
    for (let i = 0; i < 5; i++) follower.poll(NODES);
    expect(follower.trimmed).toBeUndefined();
    expect(follower.keys).toEqual([...keys, ...keys]);
  });

  it.each([
    ['many epochs', 20, []],
    ['a checkpoint and a restart', 2, NODES],
  ])('from before the primary had a replica are supplied even after %s', (_, epochs, restarted) => {
    const persistence = { ...PERSISTENCE, segmentBytes: MIB / 64, checkpointBytes: MIB / 64, retentionBytes: MIB };
    const rig = new ReplicatedBench({ persistence, backlogBytes: 512 }, { changes: 'keys' });
    const follower = new FeedFollower(rig.bench);
    const longKeys = keysFrom(25, 100).map((key) => key.padEnd(500));
    copyLate(rig, follower);
    for (let i = 0; i < epochs; i++) rig.lead('s3');
    write(rig, 's3', longKeys);
    rig.wait(3_000);
    for (const node of restarted) rig.bench.kill(node);
    for (const node of restarted) rig.start(node);
    rig.wait(2_000);
    rig.lead('s3');
    for (let i = 0; i < 30; i++) follower.poll(NODES);
    expect(follower.trimmed).toBeUndefined();
    expect(follower.keys).toEqual([...keysFrom(0, 25), ...longKeys]);
  });

  it('are not reported as trimmed while an absent owner may have them', () => {
    const rig = new ReplicatedBench({ persistence: PERSISTENCE, backlogBytes: 512 }, { changes: 'keys' });
    const { bench } = rig;
    const follower = new FeedFollower(bench);
    rig.own(['s1']);
    write(rig, 's1', keysFrom(0, 5));
    follower.poll(NODES);
    write(rig, 's1', keysFrom(5, 20));
    for (const [moveId, node] of ['s2', 's3'].entries()) {
      rig.learn(node, moveId + 1);
      rig.wait(1_000);
      rig.own(['s1', 's2', 's3'].slice(0, moveId + 2));
      rig.wait(1_000);
    }
    write(rig, 's1', keysFrom(25, 5));
    rig.lead('s3');
    rig.wait(1_000);
    bench.kill('s1');
    rig.wait(3_000);
    write(rig, 's3', keysFrom(30, 5));
    for (let i = 0; i < 3; i++) follower.poll(['s2', 's3']);
    expect(follower.trimmed).toBeUndefined();
    expect(follower.keys).toEqual(keysFrom(0, 5));
    rig.start('s1');
    rig.wait(3_000);
    for (let i = 0; i < 5; i++) follower.poll(NODES);
    expect(follower.trimmed).toBeUndefined();
    expect(follower.keys).toEqual(keysFrom(0, 35));
  });

  it('are complete from the start if nodes retain little log and the primary got a snapshot later', () => {
    const persistence = { ...PERSISTENCE, segmentBytes: MIB / 64, checkpointBytes: MIB / 64 };
    const rig = new ReplicatedBench({ persistence, backlogBytes: 8_192 }, { changes: 'keys' });
    const { bench } = rig;
    const expectFromStart = (keys: readonly string[]): void => {
      const follower = new FeedFollower(bench);
      const untilMs = bench.time.wallMs();
      for (let polls = 0; polls < 100 && follower.after.ms < untilMs; polls++) {
        follower.poll(NODES);
        rig.wait(25);
      }
      expect(follower.keys.filter((key) => key?.startsWith('key'))).toEqual(keys);
    };
    rig.own(['s1', 's2']);
    write(
      rig,
      's1',
      Array.from({ length: 100 }, (_, i) => `earlier${i}`.padEnd(500)),
    );
    rig.wait(2_000);
    write(rig, 's1', keysFrom(0, 50));
    rig.learn('s3', 1);
    rig.wait(1_000);
    rig.own(NODES);
    rig.lead('s3');
    expectFromStart(keysFrom(0, 50));
    for (const node of NODES) bench.kill(node);
    for (const node of NODES) rig.start(node);
    rig.wait(2_000);
    rig.lead('s3');
    expectFromStart(keysFrom(0, 50));
  });

  it('are searched in a slow log once, however often they are requested, and requests return promptly', () => {
    const rig = new ReplicatedBench({ persistence: PERSISTENCE }, { changes: 'keys' });
    const { bench } = rig;
    write(rig, 's1', keysFrom(0, 20));
    bench.kill('s1');
    rig.start('s1');
    rig.wait(1_000);
    rig.lead('s1');
    const question = encodeChangesAsked({ storeId: 0, after: FIRST_ID, maxBytes: 1_000 });
    const bus = bench.network.bus();
    const answers: ChangesAnswer[] = [];
    const ask = (): void =>
      bus.request(SUBJECTS.changesOf('s1'), question, 2_000, (outcome) => {
        if (outcome.ok) answers.push(decodeChangesAnswer(outcome.message.payload.slice()));
      });
    rig.diskMs = 1_000;
    ask();
    rig.wait(800);
    expect(answers).toMatchObject([{ upTo: FIRST_ID, first: FIRST_ID }]);
    for (let i = 0; i < 40 && answers.at(-1)?.changes.length === 0; i++) {
      ask();
      rig.wait(700);
    }
    expect(answers.at(-1)?.changes.length).toBeGreaterThan(0);
  });

  it('are published once they are committed', () => {
    const rig = new ReplicatedBench({ changes: { publish: true, stream: undefined } }, { changes: 'keys' });
    const { bench } = rig;
    const received: string[] = [];
    bench.network
      .bus()
      .subscribe(SUBJECTS.allChanges, ({ payload }) => received.push(JSON.parse(utf8Text(payload)).key));
    write(rig, 's1', keysFrom(0, 8));
    expect(received).toEqual(keysFrom(0, 8));
    for (const other of ['s2', 's3']) bench.setReachable(other, false);
    write(rig, 's1', ['alone']);
    bench.setReachable('s1', false);
    for (const other of ['s2', 's3']) bench.setReachable(other, true);
    rig.lead('s2');
    write(rig, 's2', keysFrom(8, 8));
    expect(received).toEqual(keysFrom(0, 16));
  });

  it('are mostly not published while nobody subscribes, and a new subscriber misses none', () => {
    const rig = new ReplicatedBench({ changes: { publish: true, stream: undefined } }, { changes: 'keys' });
    const { network } = rig.bench;
    const keys = keysFrom(0, 100).map((key) => `{a}${key}`);
    write(rig, 's1', keys.slice(0, 50));
    rig.wait(100);
    expect(network.published.filter(({ subject }) => subject.startsWith('hc.t.v1.changes.'))).toHaveLength(2);
    const received: string[] = [];
    network.bus().subscribe(SUBJECTS.allChanges, ({ payload }) => received.push(JSON.parse(utf8Text(payload)).key));
    write(rig, 's1', keys.slice(50, 75));
    expect(received[0]).toBe(keys[50]);
    rig.wait(250);
    write(rig, 's1', keys.slice(75));
    expect(received).toEqual(keys.slice(50));
  });

  it('reach JetStream exactly once, whichever node was the primary when they were committed', () => {
    const stream = { maxBytes: 0, maxAgeMs: 0, replicas: 1 };
    const rig = new ReplicatedBench({ changes: { publish: true, stream } }, { changes: 'keys' });
    const { bench } = rig;
    const { jetStream } = bench;
    rig.lead('s2');
    write(rig, 's2', keysFrom(0, 8));
    rig.wait(1_000);
    expect(jetStream.keys.toSorted()).toEqual(keysFrom(0, 8).toSorted());
    // The primary dies before it can publish changes that the other owners have.
    bench.network.rule = ({ subject }) => (subject.startsWith('hc.t.v1.changes.') ? 'drop' : 'deliver');
    write(rig, 's2', keysFrom(8, 8));
    bench.kill('s2');
    bench.network.rule = () => 'deliver';
    rig.lead('s3');
    write(rig, 's3', keysFrom(16, 8));
    rig.wait(1_000);
    expect(jetStream.keys.toSorted()).toEqual(keysFrom(0, 24).toSorted());
  });

  it('are not published again after JetStream has discarded them', () => {
    const { rig, jetStream } = published();
    jetStream.discard(7);
    const left = jetStream.keys;
    rig.lead('s3');
    rig.wait(1_000);
    expect(jetStream.keys).toEqual(left);
    jetStream.discard(1);
    rig.lead('s1');
    rig.wait(1_000);
    expect(jetStream.keys).toEqual([]);
    write(rig, 's1', keysFrom(8, 8));
    rig.wait(1_000);
    expect(jetStream.keys.toSorted()).toEqual(keysFrom(8, 8).toSorted());
  });

  it('continue in JetStream after the stream was removed', () => {
    const { rig, jetStream } = published();
    jetStream.removeStream();
    write(rig, 's2', keysFrom(8, 8));
    rig.wait(5_000);
    expect(jetStream.keys.toSorted()).toEqual(keysFrom(8, 8).toSorted());
  });
});
