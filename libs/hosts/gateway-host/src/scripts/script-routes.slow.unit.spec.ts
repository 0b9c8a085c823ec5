/** Scripts whose declared keys do not show their partition. */
import { RoutingTable } from '#libs/control/cluster';
import type { ScriptItem } from '#libs/protocol/wire';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { Footprint } from '../sessions/footprint.js';
import { coordinatorRig, withoutPauses } from '../transactions/coordinator-rig.support.spec.js';
import { ScriptRoutes } from '../transactions/jobs/script-routes.js';
import { formed } from '../whole-stack.support.spec.js';

const BODY = "local n for _, key in ipairs(ARGV) do n = redis.call('INCR', key) end return n";
const count = (...keys: string[]) => ['EVAL', BODY, '0', ...keys];
const integers = (...values: number[]): string => values.map((value) => `:${value}\r\n`).join('');

function start() {
  const rig = coordinatorRig({ store: { consistency: 'quorum' } });
  const client = rig.cluster.client();
  /** Returns the replies, and the kinds of the messages that they took. */
  const trace = (...calls: string[][]): string[] => {
    rig.seen.length = 0;
    return [client.call(...calls), rig.seen.map(({ kind }) => kind).join(' ')];
  };
  return { rig, client, trace, keys: rig.keys };
}

const ONE_TRIP = 'execute re:execute';
const PIPELINED = 'execute execute re:execute re:execute';

it.each([0, 1, 2])('pipelines a script with %d words of data in KEYS, in one round trip', (words) => {
  const { client, trace, keys } = start();
  const call = ['EVAL', BODY, `${words}`, ...keys.slice(0, words), keys[2]];
  client.call(call, call);
  expect(trace(call, call)).toEqual([integers(3, 4), PIPELINED]);
});

it('follows the first declared key if the others are data', () => {
  const { client, trace, keys } = start();
  const call = (key: string) => ['EVAL', "return redis.call('SADD', KEYS[1], KEYS[2])", '2', key, keys[0]];
  client.call(call(keys[1]), call(keys[2]), call(keys[1]));
  expect(trace(call(keys[2]))).toEqual([integers(0), ONE_TRIP]);
});

it('keeps a route for each function of a library', () => {
  const { client, trace, keys } = start();
  const functions = [1, 2].map(
    (i) => `redis.register_function('f${i}', function() return redis.call('INCR', '${keys[i]}') end)`,
  );
  client.call(['FUNCTION', 'LOAD', `#!lua name=counters\n${functions.join('\n')}`]);
  client.call('FCALL f1 0', 'FCALL f2 0');
  expect(trace(['FCALL', 'f1', '0'])).toEqual([integers(2), ONE_TRIP]);
});

it('takes two round trips when the partition changes, and returns to one after a call that spans', () => {
  const { client, trace, keys } = start();
  client.call(...keys.map((key) => count(key)));
  for (const key of keys) expect(trace(count(key))).toEqual([integers(2), `${ONE_TRIP} ${ONE_TRIP}`]);
  client.call(count(...keys));
  expect(trace(count(...keys))).toEqual([integers(4), expect.stringMatching(/^run/)]);
  client.call(count(keys[1]));
  expect(trace(count(keys[1]))).toEqual([integers(6), ONE_TRIP]);
});

describe.each(['execute', 're:execute'])('a wrong guess keeps its order and runs once if, at %s,', (kind) => {
  it.each([
    ['the guessed primary fails', 1, true],
    ['the right primary fails', 2, true],
    ['the message of the guess is lost', 1, false],
  ])('%s', (_, index, failsOver) => {
    const { rig, client, keys } = start();
    const [, a, b] = keys;
    for (const key of [b, a, a]) client.call(count(key));
    let isHit = false;
    rig.intercept((seen) => {
      if (isHit || seen.kind !== kind || seen.partition !== rig.partitionOf(keys[index])) return 'deliver';
      isHit = true;
      if (failsOver) rig.cutOff(rig.primaryOf(keys[index]));
      return 'drop';
    });
    client.post(count(a), count(b), count(b, a), count(a), count(b), `INCR ${b}`);
    let replies = '';
    rig.until(() => (replies += client.socket.take()).split('\n').length > 6);
    expect([replies, rig.valuesOf(a, b), isHit]).toEqual([integers(3, 2, 4, 5, 4, 5), ['5', '5'], true]);
  });
});

describe('a script without keys avoids the node of its last run', () => {
  /** The script has last run at the primary of `last`. That node also has partition 0, where a transaction begins. */
  function guessing() {
    const rig = coordinatorRig({ store: { replicas: 1 } });
    const client = rig.cluster.client();
    const [last, healthy] = rig.keys;
    client.call(count(last), count(last));
    const stop = () => {
      const subject = new RegExp(`\\.(op|node)\\.${rig.primaryOf(last)}\\b`);
      rig.cluster.network.rule = (message) => (subject.test(message.subject) ? 'drop' : 'deliver');
    };
    return { rig, client, last, healthy, stop };
  }

  it('if that node has not replied for a while', () => {
    const { rig, client, last, healthy, stop } = guessing();
    stop();
    rig.cluster.client().call(`GET ${last}`);
    rig.cluster.advance(300);
    expect(client.call(count(healthy))).toBe(integers(1));
    expect(client.call('MULTI', count(healthy), 'EXEC')).toContain(integers(2));
  });

  it('if its heartbeats are overdue, and no coordinator records that', () => {
    const { rig, client, last, healthy, stop } = guessing();
    stop();
    for (const nodeId of ['c1', rig.primaryOf(last)]) rig.cutOff(nodeId);
    rig.cluster.advance(2_500);
    expect(client.call(count(healthy))).toBe(integers(1));
  });

  it('if it is suspected', () => {
    const { rig, client, last, healthy, stop } = guessing();
    stop();
    rig.cutOff(rig.primaryOf(last));
    rig.until(() => rig.gateways[0].routing!.nodes.some(({ status }) => status === 'suspect'));
    expect(client.call(count(healthy))).toBe(integers(1));
  });
});

it('runs calls in order whose guessed partition refuses them', () => {
  const { rig, client, keys } = start();
  const [, a, b] = keys;
  client.call(count(a), count(a));
  const { router } = withoutPauses(rig).gateways[0]['parts'];
  // The node rejects operations of an unknown epoch, until the gateway gives up.
  router.routing!.epochOf[rig.partitionOf(a)] += 1;
  client.post(count(b), count(b), count(b));
  rig.cluster.advance(10_000);
  expect(client.socket.take()).toBe(integers(1, 2, 3));
});

it('runs a redirected script on the gateway if it outlasts one run on a node', () => {
  let nodeRuns = 0;
  const storageScripts = { run: (...call) => (nodeRuns++, withSlowClock(() => SHARED_SCRIPTS.run(...call))) };
  const cluster = formed({ storageScripts });
  function withSlowClock(run) {
    const { time } = cluster.network;
    let nowMs = time.monotonicMs();
    const { monotonicMs } = time;
    time.monotonicMs = () => (nowMs += 2_000);
    try {
      return run();
    } finally {
      time.monotonicMs = monotonicMs;
    }
  }
  const client = cluster.client();
  const [short, long] = [count('k'), count(...Array(20).fill('k'))];
  client.post(long, short, long, short, long, short, 'INCR k');
  cluster.advance(500);
  expect(client.socket.take()).toBe(integers(20, 21, 41, 42, 62, 63, 64));
  nodeRuns = 0;
  expect([client.call(short), nodeRuns]).toEqual([integers(65), 1]);
  client.post(long, short);
  cluster.advance(500);
  expect(client.socket.take()).toBe(integers(85, 86));
});

it('forgets a route only when the prefixes of its store change', () => {
  const { table } = start().rig.gateways[0].routing!;
  const routes = new ScriptRoutes();
  const item = { code: {} } as ScriptItem;
  const routeWith = (...together: string[]) => {
    const stores = table.stores.map((store) => ({ ...store, together }));
    return routes.of(new Footprint(new RoutingTable({ ...table, stores }), 0), item);
  };
  const route = routeWith('a:', 'b:');
  expect(routeWith('b:', 'a:')).toBe(route);
  expect(routeWith('a:')).not.toBe(route);
});
