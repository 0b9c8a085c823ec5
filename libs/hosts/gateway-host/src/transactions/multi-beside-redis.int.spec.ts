/** MULTI and WATCH on a standalone server and on a cluster, compared with redis-server 7.0. A failure names its seed. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { encodeCommand } from '#libs/protocol/resp';
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { describeBesideRedis, RealRedis } from '../../../../../test/support/real-redis.js';
import { Cluster } from '../whole-stack.support.spec.js';

const SEEDS = Array.from({ length: explorationSize({ short: 2, long: 60 }) }, (_, index) => index + 2);

/** `K` stands for a key. Every write that succeeds changes its key. */
const COMMANDS = [
  'get K',
  'set K 1',
  'set K text',
  'set K 2 nx',
  'incr K',
  'del K',
  'del K K',
  'exists K K',
  'mget K K K',
  'mset K 3 K 4',
  'mset K 3 K',
  'msetnx K 5 K 6',
  'rename K K',
  'copy K K replace',
  'rpush K a b',
  'lrange K 0 -1',
  'lmove K K left right',
  'hincrby K f 1',
  'hgetall K',
  'zincrby K 1.5 m',
  'expire K 1000',
  'persist K',
  'move K 1',
  'dbsize',
  'ping',
  'echo x',
  'publish c m',
  'select 0',
  'select 0',
  'select 1',
  'select 99',
  'unwatch',
  'eval return(redis.call("incr",KEYS[1])) 1 K',
  'eval return{redis.call("set","b","7"),redis.call("exists",KEYS[1])} 1 K',
  `evalsha ${'0'.repeat(40)} 0`,
];
const QUEUED_ONLY = ['blpop K K 0', 'blmove K K left left 0', 'bzpopmin K 0', 'xread block 0 streams K $'];
const RARE = ['nosuch', 'get', 'multi', 'watch K', 'exec x', 'save', 'flushdb', 'flushall', 'reset', 'discard', 'exec'];

async function redisClient(port: number) {
  const socket = connect(port, '127.0.0.1').setEncoding('latin1');
  await once(socket, 'connect');
  let received = '';
  socket.on('data', (text: string) => (received += text));
  /** A connection inside MULTI would queue a final PING, so the caller says how much to wait for. */
  const call = async (lines: string[], length: number): Promise<string> => {
    socket.write(Buffer.concat(lines.map((line) => encodeCommand(line.split(' ')))));
    const signal = AbortSignal.timeout(15_000);
    while (received.length < length && !signal.aborted) await once(socket, 'data', { signal }).catch(() => undefined);
    const text = received;
    received = '';
    return text;
  };
  return { call, close: () => socket.destroy() };
}

describeBesideRedis('transactions compared with redis-server 7.0', () => {
  let redis: RealRedis;
  beforeAll(async () => void (redis = await RealRedis.start()));
  afterAll(() => redis.stop());

  describe.each(['standalone', 'cluster'] as const)('%s', (mode) => {
    let cluster: Cluster;
    const closers: (() => void)[] = [];
    beforeAll(() => {
      cluster = new Cluster({ nodes: mode === 'cluster' ? 3 : 1 });
      cluster.addGateway('g1', { mode });
      cluster.advance(2_000);
    });
    beforeEach(async () => {
      await redis.run([['flushall']]);
      cluster.client().call('flushall');
    });
    afterEach(() => closers.splice(0).forEach((close) => close()));

    /** Returns a function that sends a pipeline to both servers and compares the bytes of the replies. */
    async function connection(history: string[] = []) {
      const ours = cluster.client();
      const theirs = await redisClient(redis.port);
      closers.push(theirs.close, () => cluster.gateways.get('g1')?.sockets.onClose(ours.session));
      const compare = async (...lines: string[]): Promise<void> => {
        history.push(`${ours.session.id}: ${lines.join('; ')}`);
        let reply = ours.call(...lines);
        for (let ms = 0; ms < 200 && (ours.session.unanswered > 0 || ours.session.schedule.isStalled); ms += 25) {
          cluster.advance(25);
          reply += ours.socket.take();
        }
        const expected = await theirs.call(lines, reply.length);
        const after = reply === expected ? '' : history.slice(-30).join('\n');
        expect({ after, reply }).toEqual({ after: '', reply: expected });
      };
      const useResp3 = async (): Promise<void> => {
        ours.call('hello 3');
        await theirs.call(['client reply skip', 'hello 3', 'ping'], '+PONG\r\n'.length);
      };
      return Object.assign(compare, { useResp3 });
    }

    it.each(SEEDS)('agree for seed %i', async (seed) => {
      const rng = new SeededRng(seed);
      const below = (count: number): number => (rng.nextU32() >>> 8) % count;
      const pick = (lines: string[]): string => lines[below(lines.length)].replaceAll(/\bK\b/g, () => 'abcd'[below(4)]);
      // SWAPDB is refused in a cluster, and in a transaction with a script.
      const swaps = mode === 'standalone' && seed % 2 === 1;
      const rare = swaps ? [...RARE, 'swapdb 0 1', 'swapdb 0 1'] : RARE;
      const commands = swaps ? COMMANDS.filter((line) => !line.startsWith('eval ')) : COMMANDS;
      const history: string[] = [];
      const clients = [await connection(history), await connection(history)];
      if (seed % 3 === 0) await clients[0].useResp3();
      const plans: string[][] = [[], []];
      const nextRound = (): string[] => {
        const watches = Array.from({ length: below(3) }, () => pick(['watch K', 'watch K K']));
        const plain = Array.from({ length: below(3) }, () => pick(commands));
        const queued = Array.from({ length: below(5) }, () => pick(commands));
        if (below(5) === 0) queued.push(pick(QUEUED_ONLY));
        if (below(5) === 0) queued.push(pick(rare));
        return [...watches, ...plain, 'multi', ...queued, below(10) === 0 ? 'discard' : 'exec'];
      };
      for (let step = 0; step < 120; step++) {
        const at = below(2);
        if (plans[at].length === 0) plans[at] = nextRound();
        await clients[at](...plans[at].splice(0, 1 + below(6)));
      }
      const reader = await connection(history);
      const reads = [...'abcd'].flatMap((key) => [`type ${key}`, `mget ${key}`]);
      await reader(...reads, 'select 1', ...reads);
      expect(history.length).toBeGreaterThan(120);
    });

    it.each([
      'exec; discard; unwatch; multi; exec',
      'multi; multi; watch a; set a 1; exec',
      'watch a; set a 1; multi; exec; multi; exec',
      'watch a; set a 1; exec x; multi; get a; exec',
      'watch a; set a 1; exec; multi; get a; exec',
      'watch a; set a 1; multi; nosuch; exec; multi; get a; exec',
      'watch a; set a 1; reset; multi; get a; exec',
      'watch a; set a 1; multi; unwatch; exec',
      'watch a; select 1; set a 1; multi; get a; exec',
      'watch a; select 1; watch a; select 0; set a 1; select 1; multi; ping; exec',
      'watch a; flushall; multi; ping; exec; set a 1; watch a; flushall; multi; ping; exec',
      'watch a; del a; multi; ping; exec; watch a; set a 1; del a; multi; ping; exec',
      'multi; set a 1; reset; get a; exec',
      'multi; select 2; set a 1; exec; get a; select 0; get a',
      'multi; select 2; nosuch; exec; set a 1; select 0; get a',
      'watch a; set a 1; multi; select 2; exec; get a',
      'multi; set a 1; flushall; set b 1; dbsize; keys *; randomkey; exec',
      'multi; monitor; ssubscribe a; set a 1; exec',
      'multi; client setname me; client getname; exec',
      'multi; subscribe a b; set a 1; ping; exec; get a; reset',
      'client reply skip; multi; set a 1; exec',
      'multi; set a 1; exec; client reply off; multi; incr a; nosuch; exec; multi; incr a; exec; client reply on; get a',
      'multi; set a 1; wait 0 0; wait 5 0; exec',
      'multi; script load return(6); evalsha ec7e71119f6c79543921dd448907916c5e26156d 0; eval return(5) x; exec',
      'multi; auth a b; config get nosuch; exec',
    ])('%s', async (script) => {
      const call = await connection();
      await call(...script.split('; '), 'discard', 'ping');
    });
  });
});
