import { mock } from 'node:test';
import { ALL_COMMANDS, hcTx } from '#libs/commands';
import { BusyReporter } from '#libs/hosts/cluster-member';
import { subjectsOf } from '#libs/protocol/wire';
import { HealthStage } from './health-stage.support.spec.js';
import { useScripts } from './sim-scripts.js';
import { SHARED_SCRIPTS } from './../../../../test/support/shared-scripts.js';

const KEYS = Array.from({ length: 16 }, (_, i) => `k${i}`);
const idOf = (command) => ALL_COMMANDS.find(({ name }) => name.toLowerCase() === command).id;
const LONG_TURN_MS = 25_000;
const BAD_NEWS = /^(NodeSuspected|NodeDown|PrimaryChanged|MoveAborted)$/;

/** A cluster with the default timeouts, and a record of its events. */
function start(settings = {}) {
  const stage = new HealthStage({ hasProductionTiming: true, ...settings });
  const { cluster } = stage;
  const events = [];
  cluster.network.onPublished = (_from, subject) => subject.includes('.ev.') && events.push(subject.split('.').at(-1));
  /** Sends the commands and returns the list that their replies fill. */
  const send = (commands) => {
    const replies = [];
    for (const words of commands) stage.send(words, (reply) => replies.push(reply.trimEnd()));
    return replies;
  };
  const statusOf = (name) => cluster.invariants.durableTable.nodes.find(({ nodeId }) => nodeId === name).status;
  const writeAll = (level = 'QUORUM') => send(KEYS.map((key) => ['CONSISTENCY', level, 'SET', key, 'v']));
  return { stage, cluster, send, statusOf, writeAll, badNews: () => events.filter((name) => BAD_NEWS.test(name)) };
}

const allOk = KEYS.map(() => '+OK');

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('a busy member', () => {
  it.each([
    ['a primary', ['st1']],
    ['both replicas', ['st2', 'st3']],
    ['all storage nodes', ['st1', 'st2', 'st3']],
  ])('makes clients wait without an error or a failover: %s', (_, names) => {
    const { stage, cluster, send, writeAll, badNews } = start();
    for (const name of names) cluster.machine(name).workFor(LONG_TURN_MS);
    const writes = [writeAll(), writeAll('ALL'), writeAll('ONE')];
    stage.run(5_000);
    const reads = send(KEYS.map((key) => ['STRLEN', key]));
    stage.run(LONG_TURN_MS - 6_000);
    expect(writes[1]).toEqual([]);
    stage.run(2_000);
    expect(writes).toEqual([allOk, allOk, allOk]);
    expect(reads).toEqual(KEYS.map(() => ':1'));
    expect(badNews()).toEqual([]);
    expect(cluster.findings).toEqual([]);
  });

  it('keeps the requests of a gateway that is busy itself, and stays a member', () => {
    const { stage, cluster, writeAll, badNews } = start();
    cluster.machine('st1').workFor(1_000);
    const writes = writeAll('ALL');
    stage.run(100);
    cluster.machine('gw1').workFor(LONG_TURN_MS);
    stage.run(LONG_TURN_MS + 500);
    expect(writes).toEqual(allOk);
    expect(badNews()).toEqual([]);
  });

  it.each([
    ['st2', 3],
    ['st2', 5],
    ['gw1', 3],
    ['gw1', 5],
  ])('does not undo a transaction across partitions: %s, after %d ms', (name, delayMs) => {
    const { stage, cluster, send, badNews } = start();
    const script = "for _, key in ipairs(KEYS) do redis.call('INCR', key) end return 'done'";
    const replies = send([['EVAL', script, `${KEYS.length}`, ...KEYS]]);
    cluster.queue.runFor(delayMs);
    cluster.machine(name).workFor(12_000);
    stage.run(11_000);
    expect(replies).toEqual([]);
    stage.run(2_000);
    expect(replies).toEqual(['$4\r\ndone']);
    expect(cluster.machine('gw1').gateway.statistics.transactions.retries).toEqual({ conflict: 0, failure: 0 });
    const values = send(KEYS.map((key) => ['GET', key]));
    stage.run(500);
    expect(values).toEqual(KEYS.map(() => '$1\r\n1'));
    expect(badNews()).toEqual([]);
  });

  it('does not make SCRIPT KILL stop a short script that waits for it', () => {
    const { stage, cluster, send } = start();
    const keys = ['st1', 'st2'].map((name) => KEYS.find((each) => cluster.primaryOf(each) === name));
    cluster.machine('st2').workFor(5_000);
    const script = "return redis.call('INCR', ARGV[1]) + redis.call('INCR', ARGV[2])";
    const waiting = send([['EVAL', script, '1', keys[0], ...keys]]);
    stage.run(1_000);
    send([['SCRIPT', 'KILL']]);
    stage.run(6_000);
    expect(waiting).toEqual([':2']);
  });

  it('is sent no more than the credit of its link, while the other nodes are served', () => {
    const { stage, cluster, send } = start();
    const linkCreditBytes = 1_024 ** 2;
    cluster.machine('gw1').gateway.tune({ linkCreditBytes });
    const [key, otherKey] = ['st1', 'st2'].map((name) => KEYS.find((each) => cluster.primaryOf(each) === name));
    let sentBytes = 0;
    cluster.network.onPublished = (from, subject, payload) => {
      if (from === 'gw1' && subject.split('.').includes('st1')) sentBytes += payload.length;
    };
    cluster.machine('st1').workFor(5_000);
    stage.run(500);
    const chunk = 'v'.repeat(50_000);
    const writes = Array.from({ length: 50 }, (_, i) => {
      const replies = send([['SET', key, `${i}${chunk}`, 'GET']]);
      cluster.queue.runFor(10);
      return replies;
    });
    const other = send([['CONSISTENCY', 'ONE', 'SET', otherKey, 'v']]);
    stage.run(3_000);
    expect(sentBytes).toBeGreaterThan(linkCreditBytes);
    expect(sentBytes).toBeLessThan(linkCreditBytes + 2 * chunk.length);
    expect(other).toEqual(['+OK']);
    stage.run(3_000);
    const previous = writes.slice(1).map(([reply]) => Number.parseInt(reply.split('\n')[1], 10));
    expect(previous).toEqual(Array.from({ length: 49 }, (_, i) => i));
  });

  it('may need longer than the grace period for its backlog, as long as it keeps replying', () => {
    const { stage, cluster, send } = start({ replicas: 1 });
    const key = KEYS.find((each) => cluster.primaryOf(each) === 'st1');
    cluster.machine('st1').workFor(1_000);
    stage.run(500);
    let frames = 0;
    cluster.network.interfere = ({ to, subject }) =>
      to === 'st1' && subject === subjectsOf('sim').operations('st1') ? { delayMs: 1_000 * frames++ } : undefined;
    const writes = Array.from({ length: 10 }, () => {
      const replies = send([['INCR', key]]);
      cluster.queue.runFor(10);
      return replies;
    });
    stage.run(10_000);
    expect(frames).toBe(10);
    expect(writes).toEqual(writes.map((_, i) => [`:${i + 1}`]));
  });

  it('is named with its command, and is not reported as down or degraded', () => {
    const { stage, cluster } = start();
    cluster.machine('st2').workFor(12_000, idOf('sort'));
    stage.run(11_000);
    expect(stage.clusterInfo()).toContain('hypercache_busy_nodes:st2=sort\n');
    expect(stage.health()).not.toHaveProperty('down_nodes');
    expect(
      cluster
        .machine('gw1')
        .gateway.view.members()
        .map(({ state }) => state),
    ).not.toContain('suspect');
    stage.run(2_000);
    expect(stage.clusterInfo()).toContain('hypercache_busy_nodes:\n');
  });

  it('is marked down after the limit', () => {
    const { stage, cluster, statusOf } = start();
    cluster.machine('st1').workFor(60_000);
    stage.run(30_000);
    expect(statusOf('st1')).toBe('up');
    stage.run(3_000);
    expect(statusOf('st1')).toBe('down');
  });

  it('is not replaced by a node that repeats the work which has exceeded the limit', () => {
    const { stage, cluster, send, statusOf } = start();
    const [key, otherKey] = ['st1', 'st2'].map((name) => KEYS.find((each) => cluster.primaryOf(each) === name));
    const innocentKey = KEYS.findLast((each) => cluster.primaryOf(each) === 'st1');
    cluster.machine('st1').workFor(60_000, idOf('strlen'));
    const reads = [send([['STRLEN', key]]), send([['EXISTS', innocentKey]])];
    stage.run(34_000);
    expect(statusOf('st1')).toBe('down');
    expect(reads).toEqual([[expect.stringMatching(/^-TIMEOUT/)], [':0']]);
    const primary = cluster.primaryOf(otherKey);
    const farKey = KEYS.find((each) => cluster.primaryOf(each) !== primary);
    cluster.machine(primary).workFor(60_000, hcTx.id);
    const transaction = send([['EVAL', "return redis.call('MSET', KEYS[1], 1, KEYS[2], 1)", '2', otherKey, farKey]]);
    stage.run(34_000);
    expect(transaction).toEqual([expect.stringMatching(/^-TRYAGAIN.*last error: TIMEOUT/)]);
    expect(cluster.machine('gw1').gateway.statistics.transactions.retries).toEqual({ conflict: 0, failure: 0 });
  });

  it.each(['script', 'function'] as const)('does not pass on a %s that may have taken it down', (kind) => {
    const { stage, cluster, send, statusOf } = start();
    const key = KEYS.find((each) => cluster.primaryOf(each) === 'st1');
    cluster.machine('st1').workFor(60_000, hcTx.id, kind);
    const replies = send([['EVAL', "return redis.call('INCR', KEYS[1])", '1', key]]);
    stage.run(34_000);
    expect([statusOf('st1'), ...replies]).toEqual(['down', expect.stringMatching(/^-TIMEOUT/)]);
  });

  it('passes on a script if it dies after its long script has ended', () => {
    const { stage, cluster, send } = start();
    const key = KEYS.find((each) => cluster.primaryOf(each) === 'st1');
    cluster.machine('st1').workFor(5_000, hcTx.id, 'script');
    stage.run(5_600);
    cluster.machine('st1').process.pause(60_000);
    const replies = send([['EVAL', "return redis.call('INCR', KEYS[1])", '1', key]]);
    stage.run(10_000);
    expect(replies).toEqual([':1']);
  });

  it.each([
    ['is killed', (cluster) => cluster.crash('st1')],
    ['is cut off', (cluster) => cluster.machine('st1').disconnect()],
  ])('is marked down as fast as any other if it %s', (_, fail) => {
    const { stage, cluster, statusOf } = start();
    cluster.machine('st1').workFor(LONG_TURN_MS);
    stage.run(5_000);
    fail(cluster);
    stage.run(2_200);
    expect(statusOf('st1')).toBe('down');
  });

  it('does not delay the failover of a frozen node whose other owners are free', () => {
    const { stage, cluster, send, statusOf } = start({ storageNodes: 5, partitionCount: 32 });
    const { partitions, nodes } = cluster.invariants.durableTable;
    const ownersOf = (key) => partitions[cluster.partitionOf(key)].owners.map((index) => nodes[index].nodeId);
    const keys = Array.from({ length: 200 }, (_, i) => `k${i}`);
    const key = keys.find((each) => cluster.primaryOf(each) === 'st1' && !ownersOf(each).includes('st2'));
    cluster.machine('st2').workFor(LONG_TURN_MS);
    stage.run(1_000);
    cluster.machine('st1').process.pause(LONG_TURN_MS);
    stage.run(2_200);
    expect([statusOf('st1'), statusOf('st2')]).toEqual(['down', 'up']);
    const replies = send([['SET', key, 'v']]);
    stage.run(300);
    expect(replies).toEqual(['+OK']);
  });

  it.each([
    { replicas: 5, isSafe: true, restarts: false },
    { replicas: 5, isSafe: false, restarts: false },
    { replicas: 3, isSafe: true, restarts: true },
  ])('does not delay a failover that the other owners can complete: %j', ({ replicas, isSafe, restarts }) => {
    const { stage, cluster, send } = start({ replicas, isSafe, storageNodes: replicas, partitionCount: 32 });
    stage.run(1_000);
    const keys = Array.from({ length: 200 }, (_, i) => `k${i}`).filter((key) => cluster.primaryOf(key) === 'st1');
    cluster.machine('st2').workFor(LONG_TURN_MS);
    stage.run(500);
    cluster.crash('st1');
    stage.run(3_000);
    if (restarts) cluster.machine('st1').start();
    const replies = send(keys.map((key) => ['CONSISTENCY', 'QUORUM', 'SET', key, 'v']));
    stage.run(3_000);
    expect(replies).toEqual(keys.map(() => '+OK'));
    expect(cluster.findings).toEqual([]);
  });

  it('delays a promotion that needs it, without failing the promotion', () => {
    const { stage, cluster, writeAll } = start({ isSafe: true });
    cluster.machine('st2').workFor(15_000);
    stage.run(1_000);
    cluster.crash('st1');
    stage.run(4_000);
    const writes = writeAll();
    stage.run(12_000);
    expect(writes).toEqual(allOk);
    expect(cluster.machine('co1').coordinator.parts.duties.count.failedPromotions).toBe(0);
  });

  it.each(['st1', 'st4'])('does not abort the moves that wait for it: %s', (name) => {
    const { stage, cluster, send, badNews } = start({ replicas: 1, lateStorageNodes: 1 });
    send(Array.from({ length: 400 }, (_, i) => ['SET', `k${i}`, 'v'.repeat(2_000)]));
    stage.run(500);
    cluster.machine('st4').start();
    const moving = () => cluster.invariants.durableTable.partitions.filter(({ movingTo }) => movingTo >= 0);
    expect(cluster.runUntil(() => moving().length > 0)).toBe(true);
    cluster.queue.runFor(1);
    const { nodes } = cluster.invariants.durableTable;
    const busy = name === 'st4' ? name : nodes[moving()[0].primary].nodeId;
    cluster.machine(busy).workFor(20_000);
    stage.run(19_000);
    expect(moving()).not.toEqual([]);
    stage.run(3_000);
    expect(moving()).toEqual([]);
    expect(badNews()).toEqual([]);
  });

  it('serves no stale read after a long turn in which it was replaced', () => {
    // The gateway repeats the read for this long.
    const { stage, cluster, send } = start({ gateways: 2, maxPauseMs: 12_000 });
    const key = KEYS.find((each) => cluster.primaryOf(each) === 'st1');
    send([['SET', key, 'old']]);
    stage.run(100);
    for (const other of ['co1', 'st2', 'st3', 'gw2']) {
      for (const side of ['st1', 'gw1']) {
        cluster.network.block(side, other);
        cluster.network.block(other, side);
      }
    }
    cluster.machine('st1').workFor(10_000);
    stage.run(8_000);
    const written = [];
    const { process, gateway } = cluster.machine('gw2');
    const command = new TextEncoder().encode(`*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$3\r\nnew\r\n`);
    process.enter(() => gateway.execute(command, { store: 'default', database: 0 }, (reply) => written.push(reply[0])));
    stage.run(500);
    expect(written).toEqual(['+'.charCodeAt(0)]);
    const reads = send([['GET', key]]);
    stage.run(20_000);
    expect(reads).toEqual([expect.stringMatching(/^-NOREPLICAS/)]);
  });

  it.each([
    [0, 2_500],
    [5_000, 7_500],
  ])('makes a request wait at most %d ms longer than its timeout', (maxPauseMs, answeredByMs) => {
    const { stage, cluster, send, badNews } = start({ maxPauseMs });
    cluster.machine('st1').workFor(LONG_TURN_MS);
    const replies = send([['SET', KEYS.find((key) => cluster.primaryOf(key) === 'st1'), 'v']]);
    stage.run(answeredByMs - 700);
    expect(replies).toEqual([]);
    stage.run(700);
    expect(replies).toEqual([expect.stringMatching(/^-TIMEOUT/)]);
    expect(badNews()).toEqual([]);
  });

  it('counts as frozen if its reports are missing', () => {
    const silent = mock.method(BusyReporter.prototype, 'start', () => undefined);
    const { stage, cluster } = start();
    cluster.machine('st1').workFor(LONG_TURN_MS);
    silent.mock.restore();
    stage.run(4_000);
    expect(stage.health().down_nodes).toBe('st1');
  });
});

describe('a long transaction across partitions', () => {
  const CALLS = 600;
  /** Each call needs the reply to the one before it, so each takes a round trip. */
  const CHAIN = `
    local value = 0
    for i = 1, tonumber(ARGV[1]) do value = redis.call('INCRBY', KEYS[i % 2 + 1], value * 31 % 97 + 1) end
    return redis.call('MSET', KEYS[1], 10, KEYS[2], 20)`;

  function startChain() {
    const started = start({ gateways: 2 });
    const { cluster, send } = started;
    const keys = ['st1', 'st2'].map((name) => KEYS.find((each) => cluster.primaryOf(each) === name));
    Object.assign(cluster.network.quality, { minDelayMs: 5, maxDelayMs: 5 });
    const script = send([['EVAL', CHAIN, '2', ...keys, `${CALLS}`]]);
    started.stage.run(100);
    return { ...started, keys, script };
  }

  it.each(['gw1', 'gw2'])('makes commands and transactions on its keys wait, at %s', (gateway) => {
    const { stage, cluster, keys, script, badNews } = startChain();
    const replies = [];
    stage.send(['INCR', keys[0]], (reply) => (replies[0] = reply), gateway);
    const both = "return redis.call('INCR', KEYS[2]) + redis.call('EXISTS', KEYS[1])";
    stage.send(['EVAL', both, '2', ...keys], (reply) => (replies[1] = reply), gateway);
    stage.run(7_000);
    expect([script, replies]).toEqual([[], []]);
    expect(stage.clusterInfo()).toContain('hypercache_busy_nodes:gw1=transaction\n');
    expect(cluster.runUntil(() => replies[0] !== undefined && replies[1] !== undefined, 25_000)).toBe(true);
    stage.run(100);
    expect([script, replies]).toEqual([['+OK'], [':11\r\n', ':22\r\n']]);
    expect(badNews()).toEqual([]);
  });

  it('is not reported while it waits for a node that has failed', () => {
    const { stage, cluster } = startChain();
    stage.run(1_500);
    cluster.machine('st1').process.pause(LONG_TURN_MS);
    stage.run(1_200);
    expect(stage.clusterInfo()).toContain('hypercache_busy_nodes:\n');
  });
});
