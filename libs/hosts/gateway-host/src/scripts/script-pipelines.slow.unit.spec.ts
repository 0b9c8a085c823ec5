/** Script calls without their source, and pipelined scripts in a cluster. */
import fc from 'fast-check';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { manyKeys } from '../whole-stack.support.spec.js';
import { bulk, deployment, MODES, shaOf } from './script-rig.support.spec.js';

/** Appends to its key, and to an undeclared one if it is given one. The comment makes the source long and distinct. */
const appender = (name) => `--${name.repeat(2_000)}
  local length = redis.call('APPEND', KEYS[1], ARGV[1])
  return ARGV[2] and redis.call('APPEND', ARGV[2], ARGV[1]) or length`;
const confined = (name) => `--${name}\nreturn redis.call('APPEND', KEYS[1], ARGV[1])`;
const READER = "for _, key in ipairs(KEYS) do redis.call('SET', key, redis.call('GET', key) or '') end";

/** The storage nodes' runtime needs the source of every script that is not in `compiled`. */
function rigOf(mode, nodes = mode === 'standalone' ? 1 : 3) {
  const compiled = new Set();
  const storageScripts = {
    run: (run, ...rest) => {
      if (!compiled.has(run.code.sha)) compiled.add(shaOf(Buffer.from(run.code.source).toString('latin1')));
      return SHARED_SCRIPTS.run(run, ...rest);
    },
  };
  const cluster = deployment(mode, {}, { nodes, storageScripts, sharesCalls: mode === 'standalone' });
  const client = cluster.client();
  const load = (source) => (client.call(['SCRIPT', 'LOAD', source]), shaOf(source));
  const sent = { frames: 0, bytes: 0 };
  const { links } = cluster.gateways.get('g1')!['parts'].router;
  const flush = links.flush.bind(links);
  links.flush = (link) => (sent.frames++, (sent.bytes += link.writer.length), flush(link));
  return { cluster, client, compiled, load, sent };
}

describe.each(MODES)('script calls (%s)', (mode) => {
  it('carry the source only to a node that lacks it, and keep their order meanwhile', () => {
    const { client, load, sent } = rigOf(mode);
    const call = ['EVALSHA', load(appender('a')), '1', 'k', 'x'];
    expect(client.call(call, call, ['APPEND', 'k', 'y'], call)).toBe(':1\r\n:2\r\n:3\r\n:4\r\n');
    expect(sent.bytes).toBeGreaterThan(2_000);
    sent.bytes = 0;
    expect(client.call(call, ['EVAL', appender('a'), '1', 'k', 'z'], 'get k')).toBe(`:5\r\n:6\r\n${bulk('xxyxxz')}`);
    expect(sent.bytes).toBeLessThan(1_000);
  });

  it('carry each missing source once in a transaction', () => {
    const { client, load, sent } = rigOf(mode);
    const calls = [...'abab'].map((name) => ['EVALSHA', load(appender(name)), '1', 'k', name]);
    const reply = client.call('multi', 'append k -', ...calls, 'exec', 'get k');
    expect(reply.replaceAll('+QUEUED\r\n', '')).toBe(`+OK\r\n*5\r\n:1\r\n:2\r\n:3\r\n:4\r\n:5\r\n${bulk('-abab')}`);
    expect(sent.bytes).toBeLessThan(3 * 2_000);
  });

  it('of one client for one node share a frame', () => {
    const { client, load, sent } = rigOf(mode, 1);
    const sha = load(appender('a'));
    client.call(['EVALSHA', sha, '1', 'k', 'x']);
    sent.frames = 0;
    expect(client.call(...manyKeys(50).map((key) => ['EVALSHA', sha, '1', key, 'x']))).toBe(':1\r\n'.repeat(50));
    expect(sent.frames).toBe(1);
  });
});

it('sends confined scripts and the commands between them to all nodes at once', () => {
  const { client, load, sent } = rigOf('cluster');
  const sha = load(confined('a'));
  const calls = manyKeys(50).flatMap((key) => [
    ['EVALSHA', sha, '1', key, 'x'],
    ['GETDEL', key],
  ]);
  const replies = `:1\r\n${bulk('x')}`.repeat(50);
  expect(client.call(...calls)).toBe(replies);
  sent.frames = 0;
  expect([client.call(...calls), sent.frames]).toEqual([replies, 3]);
});

it('keeps a script that waits for a lock ahead of the next script', () => {
  const waits = [0, 1, 2, 3, 4, 5].map((turns) => {
    const { cluster, client, load } = rigOf('cluster', 1);
    const sha = load(appender('a'));
    client.call(['EVALSHA', sha, '1', 'locked', '']);
    cluster.client('g2').post(['EVAL', READER, '2', 'locked', 'other']);
    for (let i = 0; i < turns; i++) {
      cluster.network.time.runTurn();
      cluster.network.deliverQueued();
    }
    const { waiting } = cluster.storage.get('s1')!.host['parts'].intake;
    const add = waiting.add.bind(waiting);
    let count = 0;
    waiting.add = (...rest) => (count++, add(...rest));
    client.post(['EVALSHA', sha, '1', 'locked', '1', 'free'], ['EVALSHA', sha, '1', 'free', '2'], 'get free');
    cluster.advance(500);
    expect(client.socket.take()).toBe(`:1\r\n:2\r\n${bulk('12')}`);
    return count;
  });
  expect(Math.max(...waits)).toBeGreaterThan(0);
});

const KEYS = manyKeys(6);
const key = fc.constantFrom(...KEYS);
const command = fc.oneof(
  { weight: 5, arbitrary: fc.record({ script: fc.nat(5), key }) },
  { weight: 5, arbitrary: fc.record({ script: fc.constantFrom(6, 7), key }) },
  { weight: 2, arbitrary: fc.record({ script: fc.nat(5), key, other: key }) },
  { weight: 1, arbitrary: fc.record({ key }) },
);
const step = fc.record({
  commands: fc.array(command, { minLength: 1, maxLength: 15 }),
  /** Another client locks the keys, starting this many messages earlier. */
  locksAhead: fc.option(fc.nat(8)),
  forgets: fc.boolean(),
});

it.each([1, 3])('gives the results of running one command at a time, with %d nodes', (nodes) => {
  fc.assert(
    fc.property(fc.array(step, { minLength: 2, maxLength: 6 }), (steps) => {
      const { cluster, client, compiled, load } = rigOf('cluster', nodes);
      const shas = [...[...'abcdef'].map(appender), ...[...'gh'].map(confined)].map(load);
      const locker = cluster.client('g2');
      const model = new Map(KEYS.map((each) => [each, '']));
      const append = (name, text) => model.set(name, model.get(name) + text).get(name)!.length;
      let count = 0;
      for (const { commands, locksAhead, forgets } of steps) {
        if (forgets) compiled.clear();
        if (locksAhead !== null) {
          for (let i = 0; i < 3; i++) locker.post(['EVAL', READER, `${KEYS.length}`, ...KEYS]);
          for (let i = 0; i < locksAhead; i++) {
            cluster.network.time.runTurn();
            cluster.network.deliverQueued();
          }
        }
        let expected = '';
        const requests = commands.map(({ script, key: own, other }) => {
          const text = `${count++};`;
          const length = append(own, text);
          expected += `:${other === undefined ? length : append(other, text)}\r\n`;
          if (script === undefined) return ['APPEND', own, text];
          return ['EVALSHA', shas[script], '1', own, text, ...(other === undefined ? [] : [other])];
        });
        const early = client.call(...requests);
        cluster.advance(500);
        expect(early + client.socket.take()).toBe(expected);
      }
      const values = client.call(...KEYS.map((each) => `getrange ${each} 0 -1`));
      expect(values).toBe([...model.values()].map(bulk).join(''));
    }),
    { numRuns: explorationSize({ short: 10, long: 500 }) },
  );
});
