// The messages of scripts and transactions, with publishers and subscribers at two gateways.
import { SeededRng } from '#libs/testing/test-ports';
import { coordinatorRig, execReply, multi } from '../transactions/coordinator-rig.support.spec.js';
import { formed, manyKeys } from '../whole-stack.support.spec.js';

/** Writes its other keys, and publishes the next number of the last one. */
const numbered = (keys: string[], command = 'PUBLISH') => [
  'EVAL',
  `local n; for _, key in ipairs(KEYS) do n = redis.call('INCR', key) end; redis.call('${command}', 'c', n); return n`,
  String(keys.length),
  ...keys,
];
const say = (key: string, text: string, write = "redis.call('INCR', KEYS[1]);") => [
  'EVAL',
  `${write} return redis.call('PUBLISH', 'c', ARGV[1])`,
  '1',
  key,
  text,
];
const upTo = (count: number, prefix = ''): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`);
const isRelayed = ({ subject }): boolean => subject.includes('.~messages:');
const isDelivery = (message): boolean => isRelayed(message) && message.payload.length > 0;

function start(options = {}) {
  const rig = coordinatorRig(options);
  const { cluster } = rig;
  const listen = (gatewayId: string, command = 'SUBSCRIBE') => {
    const client = cluster.client(gatewayId);
    client.post(`${command} c`);
    cluster.advance(100);
    let text = '';
    return (): string[] =>
      [...(text += client.socket.take()).matchAll(/message\r\n\$1\r\nc\r\n\$\d+\r\n(.*)\r\n/g)].map(
        (match) => match[1],
      );
  };
  const hold = (isHeld): void => void (cluster.network.rule = (message) => (isHeld(message) ? 'keep' : 'deliver'));
  /** Like `listen` at g2, for a subscriber that is not closed when a sender crashes, and so shows what arrives later. */
  const listenThroughCrash = () => {
    cluster.gateways.get('g2')['parts'].pubsub.knownSenders.add = () => undefined;
    return listen('g2');
  };
  return { ...rig, listen, listenThroughCrash, hold, one: cluster.client('g1'), two: cluster.client('g2') };
}

/** Delays what each member sends at random. As with the direct carrier, operations and replies have an order of their own. */
function jitter() {
  const rng = new SeededRng();
  const lanes: (() => void)[][] = [];
  let isOn = false;
  const connect = (bus) => {
    const own: (() => void)[][] = [[], []];
    lanes.push(...own);
    for (const name of ['publish', 'request']) {
      const send = bus[name].bind(bus);
      bus[name] = (subject, payload, ...rest) => {
        if (!isOn) return send(subject, payload, ...rest);
        const copy = new Uint8Array(payload);
        return own[/\.v1\.(op|re|rep|rea)\./.test(subject) ? 0 : 1].push(() => send(subject, copy, ...rest)) > 0;
      };
    }
    return bus;
  };
  const step = (): void => {
    isOn = true;
    for (const [nth, lane] of lanes.entries())
      if (rng.nextU32() % (nth % 2 === 0 ? 2 : 12) === 0) for (const send of lane.splice(0)) send();
  };
  return { connect, step };
}

describe('messages of scripts and transactions', () => {
  it.each([
    ['PUBLISH', 'SUBSCRIBE'],
    ['SPUBLISH', 'SSUBSCRIBE'],
  ])('of %s reach %s in the order of their commits if the first reply is late', (command, subscribe) => {
    const { cluster, keys, listen, hold, one, two } = start();
    const heard = [listen('g1', subscribe), listen('g2', subscribe)];
    hold(({ subject }) => subject.includes('.re.g1.'));
    expect([one.call(numbered([keys[0]], command)), two.call(numbered([keys[0]], command))]).toEqual(['', ':2\r\n']);
    cluster.network.release();
    expect([one.socket.take(), heard[0](), heard[1]()]).toEqual([':1\r\n', upTo(2), upTo(2)]);
    expect(execReply(one.call(...multi(`INCR ${keys[0]}`, `INCR ${keys[1]}`, `${command} c 3`)))).toBe(
      '*3\r\n:3\r\n:1\r\n:2\r\n',
    );
    expect([heard[1]().slice(2), cluster.network.published.some(isRelayed)]).toEqual([['3'], true]);
  });

  it.each(['one', 'quorum'])(
    'keep the order of their commits and of their client under random delays, at %s',
    (consistency) => {
      const { connect, step } = jitter();
      const { cluster, keys, listen, one, two } = start({ connect, store: { consistency } });
      const [a, b, c] = keys;
      const heard = [listen('g1'), listen('g2')];
      const own = cluster.client('g2');
      // The counter's partition is the only one, the home or a participant.
      const forms = [[b], [a, b], [c, b], [b], [b]];
      for (let i = 0; i < 40; i++) {
        one.post(numbered(forms[i % forms.length]));
        two.post(numbered(forms[(i + 2) % forms.length]));
      }
      const rng = new SeededRng();
      for (const text of upTo(80, 'own')) {
        const key = `own:${rng.nextU32() % 8}`;
        const ways = [
          [say(key, text)],
          [say(key, text, '')],
          [`PUBLISH c ${text}`],
          multi(`INCR ${key}`, `PUBLISH c ${text}`),
          multi(`GET ${key}`, 'GET own:a', 'GET own:b', `PUBLISH c ${text}`),
        ];
        own.post(...ways[rng.nextU32() % ways.length]);
      }
      for (let ms = 0; ms < 20_000 && (ms % 50 > 0 || heard.some((each) => each().length < 160)); ms++) {
        step();
        cluster.advance(1);
      }
      for (const each of heard) {
        expect(each().filter((text) => !text.startsWith('own'))).toEqual(upTo(80));
        expect(each().filter((text) => text.startsWith('own'))).toEqual(upTo(80, 'own'));
      }
    },
  );

  it('of a reader precede those of a later writer, across partitions', () => {
    const { cluster, keys, primaryOf, listen, hold, one, two } = start();
    const heard = listen('g2');
    let isFirst = true;
    hold((message) => isRelayed(message) && message.subject.includes('g2') && isFirst && !(isFirst = false));
    one.call(...multi(`INCR ${keys[0]}`, `GET ${keys[1]}`, 'PUBLISH c first'));
    two.call(...multi(`INCR ${keys[1]}`, 'PUBLISH c second'));
    expect([heard(), primaryOf(keys[0]) === primaryOf(keys[1])]).toEqual([[], false]);
    cluster.network.release();
    expect(heard()).toEqual(['first', 'second']);
  });

  it('of a home follow those that a participant still has in flight', () => {
    const { cluster, keys, listen, hold, one, two } = start();
    const heard = listen('g2');
    hold((message) => isRelayed(message) && Buffer.from(message.payload).includes('first'));
    one.call(say(keys[1], 'first'));
    two.call(...multi(`INCR ${keys[0]}`, `INCR ${keys[1]}`, 'PUBLISH c second'));
    cluster.network.release();
    expect(heard()).toEqual(['first', 'second']);
  });

  it('of one pipeline keep their order across the partitions of a node', () => {
    const { cluster, partitionOf, primaryOf, listen, hold, one } = start();
    const pairs = manyKeys(20).flatMap((a) => manyKeys(20).map((b) => [a, b]));
    const [a, b] = pairs.find(([x, y]) => primaryOf(x) === primaryOf(y) && partitionOf(x) !== partitionOf(y))!;
    // The first script changes nothing, so its message waits for the gateway's confirmation.
    const pipeline = [say(a, 'first', "redis.call('GET', KEYS[1]);"), say(b, 'second')];
    one.call(...pipeline);
    const heard = listen('g2');
    hold(({ subject }) => subject.includes('.tool.relayed:'));
    one.call(...pipeline);
    expect(cluster.client('g2').call(`GET ${b}`)).toBe('$1\r\n2\r\n');
    cluster.network.release();
    expect(heard()).toEqual(['first', 'second']);
  });

  it('are not published if the transaction aborts, and follow a subscription in the same one', () => {
    const { cluster, keys, listen, one, two } = start();
    const heard = listen('g2');
    for (const written of [[keys[0]], keys]) {
      one.call(`WATCH ${keys[0]}`);
      two.call(`INCR ${keys[0]}`);
      expect(execReply(one.call(...multi(...written.map((key) => `INCR ${key}`), 'PUBLISH c no')))).toBe('*-1\r\n');
    }
    one.call('CLIENT CAPA ABORT-ON-ERROR');
    expect(one.call(...multi(say(keys[1], 'no'), 'PUBLISH c no', `LPUSH ${keys[0]} x`))).toContain('-EXECABORT');
    cluster.advance(4_000);
    expect(heard()).toEqual([]);
    two.call('HELLO 3');
    expect(two.call(...multi(`INCR ${keys[0]}`, 'SUBSCRIBE d', 'PUBLISH d own'))).toContain('$3\r\nown\r\n');
  });

  it.each([
    ['execute', 1],
    ['re:execute', 1],
    ['commit', 2],
    ['re:commit', 2],
  ])('are not repeated if the primary fails at %s', (kind, keyCount) => {
    const { cluster, keys, primaryOf, interceptOnce, cutOff, listenThroughCrash, one, two } = start({
      store: { consistency: 'quorum' },
    });
    const heard = listenThroughCrash();
    const script = numbered(keys.slice(0, keyCount));
    two.call(script);
    const isHit = interceptOnce(kind, 'drop', () => cutOff(primaryOf(keys[0])));
    one.post(script, script, 'PUBLISH c plain');
    cluster.advance(8_000);
    expect([isHit(), one.socket.take(), two.call(script)]).toEqual([true, ':2\r\n:3\r\n:1\r\n', ':4\r\n']);
    const all = ['1', '2', '3', 'plain', '4'];
    expect(heard()).toEqual(all.filter((text) => heard().includes(text) || !['2', '3'].includes(text)));
  });

  it('are published once by a script without writes that is repeated at a new primary', () => {
    const { cluster, keys, primaryOf, interceptOnce, cutOff, listenThroughCrash, one } = start();
    const heard = listenThroughCrash();
    const primary = primaryOf(keys[0]);
    const script = say(keys[0], 'once', '');
    one.call(script);
    interceptOnce('re:execute', 'drop');
    one.call(script);
    cutOff(primary);
    cluster.advance(8_000);
    expect([one.socket.take(), heard()]).toEqual([':1\r\n', ['once', 'once']]);
  });

  it('arrive at ONE although no replica acknowledges, and at QUORUM once one does', () => {
    const { cluster, keys, listen, hold, one } = start({ store: { consistency: 'one' } });
    const heard = listen('g2');
    hold(({ subject }) => subject.includes('.rep.'));
    expect([one.call(say(keys[0], 'one')), heard()]).toEqual([':1\r\n', ['one']]);
    one.post(['CONSISTENCY', 'QUORUM', ...say(keys[0], 'quorum')]);
    cluster.advance(3_000);
    expect([one.socket.take(), heard()]).toEqual(['', ['one']]);
    cluster.network.release();
    cluster.advance(2_000);
    expect([one.socket.take(), heard()]).toEqual([':1\r\n', ['one', 'quorum']]);
  });

  it('are dropped if they delay later ones, and their gateway never confirms them', () => {
    const { cluster, keys, listen, interceptOnce, one, two } = start();
    const heard = listen('g2');
    interceptOnce('re:execute', 'drop', () => cluster.cutOff('g1', true));
    one.call(say(keys[0], 'unconfirmed', ''));
    two.post(say(keys[0], 'later'));
    cluster.advance(2_900);
    expect([two.socket.take(), heard()]).toEqual([':1\r\n', ['later']]);
  });

  it('of a failed primary do not arrive behind those of its successor', () => {
    const { cluster, keys, primaryOf, cutOff, listenThroughCrash, hold, one, two } = start();
    const heard = listenThroughCrash();
    hold(isDelivery);
    one.call(numbered([keys[0]]));
    cutOff(primaryOf(keys[0]));
    hold(() => false);
    cluster.advance(5_000);
    expect(two.call(numbered([keys[0]]))).toBe(':2\r\n');
    cluster.network.release();
    expect([one.socket.take(), heard()]).toEqual([':1\r\n', ['2']]);
  });

  it('continue in order while a gateway fails and restarts', () => {
    const { cluster, keys, listen, hold, one, two } = start();
    const heard = listen('g2');
    listen('g1');
    const script = numbered([keys[0]]);
    hold(({ subject }) => subject.includes('.re.g1.'));
    one.call(script);
    cluster.cutOff('g1', true);
    cluster.network.rule = () => 'deliver';
    two.post(script);
    cluster.advance(600);
    // The failed gateway delays one reply at most.
    expect([two.socket.take(), two.call(script)]).toEqual([':2\r\n', ':3\r\n']);
    cluster.advance(5_000);
    cluster.addGateway('g1');
    cluster.advance(2_000);
    const heardAgain = listen('g1');
    expect([cluster.client('g1').call(script), two.call(script)]).toEqual([':4\r\n', ':5\r\n']);
    expect([heard(), heardAgain()]).toEqual([upTo(5), ['4', '5']]);
  });

  it('may exceed one bus message, together or singly', () => {
    const { keys, listen, one } = start({ maxPayloadBytes: 128 * 1024 });
    const heard = listen('g2');
    const burst = "for i = 1, 3000 do redis.call('PUBLISH', 'c', string.rep('x', 200) .. i) end";
    one.call(
      ['EVAL', `${burst} redis.call('PUBLISH', 'c', string.rep('y', 200000))`, '1', keys[0]],
      say(keys[0], 'last'),
    );
    expect(heard().slice(0, 3_000)).toEqual(upTo(3_000, 'x'.repeat(200)));
    expect(heard().slice(3_000).toSorted()).toEqual(['last', 'y'.repeat(200_000)]);
  });
});

it('counts the messages of a transaction apart from its other commands', () => {
  const cluster = formed({ nodes: 1, partitionCount: 4 });
  const gateway = cluster.gateways.get('g1')!;
  const { options } = gateway['parts'];
  Object.assign(options, { transactions: { ...options.transactions, maxBytes: 1_024 } });
  const client = cluster.client();
  const value = 'v'.repeat(900);
  expect(execReply(client.call(...multi(`SET k ${value}`, `PUBLISH k ${value}`)))).toBe('*2\r\n+OK\r\n:0\r\n');
  for (const command of ['SET', 'SPUBLISH'])
    expect(client.call(...multi(`${command} k ${value}`, `${command} k ${value}`))).toContain('transactions.max_bytes');
});

describe('around a stall', () => {
  it('a gateway that is marked as down still gets the messages', () => {
    const { cluster, listen, one, keys } = start();
    const received = listen('g2');
    cluster.controlBusOf('g2').setStatus('disconnected');
    cluster.network.rule = ({ subject, replyTo }) =>
      subject.includes('g2.ping') && !isRelayed({ subject }) && replyTo ? 'drop' : 'deliver';
    for (let i = 0; i < 30; i++) {
      one.post(numbered([keys[0]]));
      cluster.advance(250);
    }
    const { routing } = cluster.gateways.get('g1');
    expect([routing.reachable[routing.nodeIndexOf('g2')], received()]).toEqual([0, upTo(30)]);
  });

  it('a node that has returned does not publish behind its successor', () => {
    const { cluster, listenThroughCrash, hold, one, two, keys, primaryOf, until } = start();
    const received = listenThroughCrash();
    const nodeId = primaryOf(keys[0]);
    hold(isDelivery);
    one.call(numbered([keys[0]]));
    cluster.network.rule = () => 'deliver';
    cluster.cutOff(nodeId, true);
    until(() => primaryOf(keys[0]) !== nodeId && received().length === 0);
    cluster.advance(3_000);
    two.post(numbered([keys[0]]));
    cluster.cutOff(nodeId, false);
    cluster.advance(2_000);
    cluster.network.release();
    cluster.advance(100);
    expect(received()).toEqual(['2']);
  });
});

it('a small message does not overtake a large one of its transaction', () => {
  const { cluster, listen, one, keys } = start();
  const received = listen('g2');
  const large = 'x'.repeat(1_100_000);
  one.post(...multi(`INCR ${keys[0]}`, ['PUBLISH', 'c', large], 'PUBLISH c small'));
  one.post([
    'EVAL',
    "redis.call('INCR', KEYS[1]) for i = 1, 2 do redis.call('PUBLISH', 'c', ARGV[i]) end",
    '1',
    keys[0],
    large,
    'small',
  ]);
  cluster.advance(500);
  expect(received().map((text) => text.slice(0, 5))).toEqual(['xxxxx', 'small', 'xxxxx', 'small']);
});
