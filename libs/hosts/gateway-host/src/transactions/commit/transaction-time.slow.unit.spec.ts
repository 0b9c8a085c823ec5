// Transactions across partitions whose steps run before and after an expiry.
import { bulk, coordinatorRig, execReply, multi, sharedRig } from '../coordinator-rig.support.spec.js';
import { TransactionTime } from './transaction-time.js';

const shared = sharedRig();

/** Every `run` for the partition of the second key takes 20 ms to arrive. */
function start() {
  const rig = shared();
  const [near, far] = rig.keys;
  const client = rig.cluster.client();
  const slowly = (...commands): string => {
    let reply = '';
    client.post(...commands);
    for (let round = 0; round < 50 && reply === ''; round++) {
      rig.intercept(({ kind, partition }) =>
        kind === 'run' && partition === rig.partitionOf(far) ? 'keep' : 'deliver',
      );
      rig.cluster.network.settle();
      rig.cluster.advance(20);
      rig.release();
      rig.cluster.network.settle();
      reply = execReply(client.socket.take());
    }
    return reply;
  };
  return { rig, near, far, client, slowly };
}

describe('a transaction across partitions', () => {
  it.each([
    ['keys', ['SET % 1 PX 10'], 'GET %'],
    ['fields', ['HSET % a 1 b 1', 'HPEXPIRE % 10 FIELDS 1 a'], 'HGET % a'],
  ])('sees %s that expire together all or not at all', (_, writes, read) => {
    const { near, far, client, slowly } = start();
    client.call(...[near, far].flatMap((key) => writes.map((write) => write.replace('%', key))));
    const reads = [near, far].map((key) => read.replace('%', key));
    expect(slowly(...multi(...reads, `INCR {${near}}runs`))).toBe(`*3\r\n${bulk(null)}${bulk(null)}:1\r\n`);
  });

  it('keeps a key that it has written until its end', () => {
    const { near, far, slowly } = start();
    expect(slowly(...multi(`SET ${near} v PX 1`, `RENAME ${near} ${far}`, `GET ${far}`))).toBe(
      `*3\r\n+OK\r\n+OK\r\n${bulk('v')}`,
    );
  });

  it('does not show a key as expired before its time', () => {
    const { rig, near, far, client, slowly } = start();
    client.call(`SET ${near} 1 PX 10`, `SET {${near}}later 1 PX 60`);
    const reply = slowly(...multi(`EXISTS ${near}`, `EXISTS {${near}}later`, `EXISTS ${far}`));
    expect([reply, rig.valuesOf(`{${near}}later`)]).toEqual(['*3\r\n:0\r\n:0\r\n:0\r\n', [null]]);
  });

  it('names no time at feature level 9', () => {
    const { cluster, keys, seen } = coordinatorRig({ coordinator: { featureLevel: 9 } });
    cluster.client().call(...multi(`INCR ${keys[0]}`, `INCR ${keys[1]}`));
    const runs = seen.filter(({ kind }) => kind === 'run');
    expect(runs.map(({ request }) => request.timeMs)).toEqual([undefined, undefined]);
  });

  it('is not repeated for an expiry after its last step', () => {
    const { rig, near, far, client, slowly } = start();
    client.call(`SET ${near} 1 PX 100`, `SET ${far} 1 PX 100`);
    expect(slowly(...multi(`GET ${near}`, `GET ${far}`))).toBe(`*2\r\n${bulk(1)}${bulk(1)}`);
    expect(new Set(rig.seen.flatMap(({ kind, request }) => (kind === 'run' ? [request.id] : []))).size).toBe(1);
  });
});

describe('with clocks that differ by a minute', () => {
  const skewed = sharedRig();
  const HOUR_MS = 3_600_000;
  let isSkewed = false;

  /** The first key has the given time to live. The primary of the second is ahead. */
  function startSkewed(ttlMs: number) {
    const rig = skewed();
    const [near, far] = rig.keys;
    if (!isSkewed) {
      const steps = rig.cluster.storage.get(rig.primaryOf(far)).host['parts'].intake.transactions['steps'];
      const run = steps.run.bind(steps);
      steps.run = (call, step) => run(Object.assign(call, { nowMs: call.nowMs + 60_000 }), step);
      isSkewed = true;
    }
    const client = rig.cluster.client();
    client.call(`SET ${near} 1 PX ${ttlMs}`, `SET ${far} 1 PX ${HOUR_MS}`);
    const run = (...commands): string => {
      client.post(...commands);
      rig.until(() => client.session.awaitedReplies === 0 && rig.leftovers().length === 0);
      return execReply(client.socket.take());
    };
    return { rig, near, far, run };
  }

  it('a transaction fails unexecuted if an expiry lies between the clocks', () => {
    const { rig, near, far, run } = startSkewed(30_000);
    expect(run(...multi(`INCR ${near}`, `INCR ${far}`))).toMatch(/^-TRYAGAIN Keys expired .*nothing was changed/);
    expect(rig.valuesOf(near, far)).toEqual(['1', '1']);
  });

  it('a transaction commits if every expiry is later than both clocks', () => {
    const { near, far, run } = startSkewed(HOUR_MS);
    expect(run(...multi(`INCR ${near}`, `INCR ${far}`))).toBe('*2\r\n:2\r\n:2\r\n');
  });

  it('an MSET commits, because no expiry changes its result', () => {
    const { rig, near, far, run } = startSkewed(30_000);
    run(`MSET ${near} 2 ${far} 2`);
    expect(rig.valuesOf(near, far)).toEqual(['2', '2']);
  });
});

describe('the time of a transaction that meets an expiry in every attempt', () => {
  const EPOCH_MS = 1_000_000;

  /** Returns for each attempt how far its time is ahead of the slower clock, or null if it has none. */
  function leads({ skewMs = 0, attemptMs = 0, isLate = false }) {
    const time = new TransactionTime();
    const result = [];
    let nowMs = 0;
    do {
      time.beginAttempt(nowMs);
      result.push(time.timeMs === 0 ? null : time.timeMs - EPOCH_MS - nowMs);
      nowMs += attemptMs;
      for (const offsetMs of [0, skewMs]) time.onStep({ nodeMs: EPOCH_MS + nowMs + offsetMs, nextExpiryMs: 1 }, nowMs);
    } while (time.planRepeat(nowMs, () => isLate));
    return result;
  }

  it.each([
    [{ skewMs: 100, attemptMs: 10 }, [null, 122, 146, 194, 290]],
    [{ attemptMs: 2_000 }, [null, 1_000]],
    [{ skewMs: 3_600_000 }, [null, null]],
    [{ isLate: true }, [null]],
  ])('is bounded for %j', (setting, expected) => expect(leads(setting)).toEqual(expected));
});
