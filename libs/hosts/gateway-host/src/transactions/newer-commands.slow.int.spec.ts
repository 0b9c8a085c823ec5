/** Runs the commands of Redis 8 and Valkey 9 through a gateway and on those servers: alone, in MULTI and in scripts. */
import { describeBesideRedis8, describeBesideValkey, RealRedis } from '../../../../../test/support/real-redis.js';
import { formed } from '../whole-stack.support.spec.js';

type Words = string[];
const lines = (text: string): Words[] => text.split(/\s*[,\n]\s*/).map((line) => line.split(' '));

const REDIS_COMMANDS =
  lines(`SET a v IFNE w EX 100, SET a w IFEQ v GET, SET a x IFEQ v, SET b v IFDNE f7042be43fb80714, DIGEST b
  DIGEST none, DELEX a IFEQ v, DELEX b IFDEQ f7042be43fb80714, DELEX b IFEQ v, DELEX a, MSETEX 2 a 1 b 2 NX, MSETEX 2 a 3 c 4 XX
  MSETEX 2 a 5 b 6 XX KEEPTTL, MSETEX 2 a 7 b 8 EX 0, MGET a b c, INCREX n EX 100 ENX, INCREX n EX 900 ENX, TTL n, INCREX n UBOUND 2
  INCREX n BYFLOAT 0.5 PERSIST, INCREX n BYFLOAT 1 PXAT 1, XADD s 99999999999999 f v, XADD s IDMP p m * f v, XADD s IDMP p m * f v
  XADD s IDMPAUTO p * f v, XADD s IDMPAUTO p * f v, XCFGSET s IDMP-MAXSIZE 5, XADD s IDMP p m * f v, XGROUP CREATE s g 0
  XGROUP CREATE t g 0 MKSTREAM, XADD t 1 f v, XREADGROUP GROUP g c CLAIM 60000 STREAMS s t > >, XNACK t g FATAL IDS 2 1 2 RETRYCOUNT 7
  XPENDING t g - + 9, XDELEX t ACKED IDS 1 1, XDELEX t DELREF IDS 2 1 2, XACKDEL s g ACKED IDS 1 99999999999999-1
  XACKDEL none g IDS 1 1, XACK s g 99999999999999-2, XADD s ACKED MAXLEN 0 * f v, XTRIM s MAXLEN 1 DELREF, XPENDING s g, XRANGE s - +`);
/** Redis 7.0 stores such a key and lets it expire. Valkey deletes it too, but sends `expired`. */
const PAST_DEADLINES =
  lines(`SET p 1 EXAT 1, PERSIST p, SET p 1, SET p 2 NX PXAT 1, SET p 2 GET PXAT 1, PERSIST p, HSETEX h PXAT 1 FIELDS 1 f v
  HSET h f 1 g 2, HSETEX h PXAT 1 FIELDS 1 none v, HSETEX h PXAT 1 FIELDS 2 f v f w, HGETALL h, HSETEX h EXAT 0 FIELDS 1 g v
  EXISTS h, HSET h f 1, SET h v PXAT 1, EXISTS h p`);
const ENTRIES_READ =
  lines(`XGROUP CREATE r empty 0 MKSTREAM ENTRIESREAD 4, XADD r 1-1 f v, XADD r 2-1 f v, XGROUP CREATE r g 1-1 ENTRIESREAD 5
  XINFO GROUPS r, XGROUP SETID r g 1-1 ENTRIESREAD 1, XGROUP SETID r empty 1-1 ENTRIESREAD 9223372036854775807, XINFO GROUPS r`);
/** Valkey notifies `set` before `expire`. HyperCache follows Redis. */
const EXPIRING_PAIRS = lines('MSETEX 2 x 1 y 2 EX 100, TTL y');
const VALKEY_COMMANDS =
  lines(`SET a v, DELIFEQ a w, DELIFEQ a v, DELIFEQ a v, MSETEX 2 a 1 b 2, TTL b, GEOADD g 1 1 in 5 5 out
  GEOSEARCH g BYPOLYGON 3 0 0 3 0 0 3 WITHDIST, GEOSEARCHSTORE a g BYPOLYGON 3 0 0 3 0 0 3, ZRANGE a 0 -1`);

const WRAPPERS = {
  alone: (commands: Words[]) => commands,
  'in MULTI': (commands: Words[]) => [['MULTI'], ...commands, ['EXEC']],
  'in scripts': (commands: Words[]) =>
    commands.map((each) => ['EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...each]),
};

/** Only the events of one key have an order. */
function eventsByKey(messages: string): Record<string, string[]> {
  const events: Record<string, string[]> = {};
  for (const [, key, event] of messages.matchAll(/__keyspace@0__:(.*)\r\n.*\r\n(.*)\r\n/g))
    (events[key] ??= []).push(event);
  return events;
}

function compare(program: string, commands: Words[], names: string[]): void {
  let redis: RealRedis;
  let cluster: ReturnType<typeof formed>;
  beforeAll(async () => {
    redis = await RealRedis.start(program);
    await redis.run([['CONFIG', 'SET', 'notify-keyspace-events', 'KAn']]);
    cluster = formed();
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KAn', buses[1]);
  });
  afterAll(() => redis.stop());

  it.each(Object.keys(WRAPPERS))('gives the same replies and notifications %s', async (name) => {
    const [client, listener] = [cluster.client(), cluster.client()];
    listener.call('PSUBSCRIBE __keyspace*');
    const sent = [['FLUSHALL'], ...WRAPPERS[name](commands)];
    for (const version of ['2', '3']) {
      await redis.run([['HELLO', version]]);
      client.call(['HELLO', version]);
      listener.socket.take();
      expect(client.call(...sent).split('\r\n')).toEqual((await redis.run(sent)).join('').split('\r\n'));
    }
    const theirs = await redis.talk([['PSUBSCRIBE', '__keyspace*'], ...sent, ['PUNSUBSCRIBE']]);
    expect(eventsByKey(listener.socket.take())).toEqual(eventsByKey(theirs));
  });

  it.each(names)('has the same COMMAND INFO for %s', async (name) => {
    const client = cluster.client();
    client.call('HELLO 3');
    const [, theirs] = await redis.run(lines(`HELLO 3, COMMAND INFO ${name}`));
    // These tips would let a proxy split the command.
    const withoutTips = theirs.replace(/~2\r\n.*\r\nrequest_policy.*\r\n.*\r\nresponse_policy.*\r\n/, '~0\r\n');
    expect(client.call(`COMMAND INFO ${name}`)).toBe(withoutTips);
  });
}

describeBesideRedis8('the newer commands compared with Redis 8', (program) =>
  compare(
    program,
    [...REDIS_COMMANDS, ...PAST_DEADLINES, ...EXPIRING_PAIRS, ...ENTRIES_READ],
    'delex digest increx msetex xackdel xcfgset xdelex xnack'.split(' '),
  ),
);
describeBesideValkey('the newer commands compared with Valkey', (program) =>
  compare(program, VALKEY_COMMANDS, ['delifeq']),
);
