/** Random ACL rules and requests, given to a gateway and to redis-server 7.0. A failure names its seed. */
import { MODULE_TYPES } from '#libs/commands';
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { decodeReply } from '#libs/protocol/resp';
import { SeededRng } from '#libs/testing/test-ports';
import { describeBesideRedis, RealRedis } from '../../../../../test/support/real-redis.js';
import { formed } from '../whole-stack.support.spec.js';

/** Seed 311 adds a password that the user already has. */
const SEEDS = [...Array.from({ length: 30 }, (_, seed) => seed + 1), 311];
const split = (text: string): string[] => text.trim().split(/\s+/);

const RULES = [
  ...split(`on off nopass resetpass reset >a >b <a sanitize-payload skip-sanitize-payload clearselectors
    allkeys resetkeys resetkeys ~* ~a* ~b? %R~a* %W~a* %R~b* %w~c* %RW~[ac]1 %R~* %W~* ~a|* ~
    allchannels resetchannels resetchannels &* &a* &b1 &[ab]?
    allcommands nocommands +@all +@all -@all +@read -@read +@write -@write +@string +@keyspace -@fast +@slow -@dangerous
    +@admin +@pubsub +@connection -@hash +@scripting +get -get +SET -set +mget +del +copy +publish +psubscribe
    +client -client +client|id -client|id -client|kill +config|get -config +command -command|count +select|0 +select|1 -select`),
  '(+get ~b*)',
  '(+@write %W~*)',
  '(+@pubsub &b*)',
  '(+@all %R~c* &c1)',
  '()',
];
const BAD_RULES = [
  ...split(
    'nonsense +nosuch -@nosuch +config|nosuch +config|get|x +select| -select|0 %X~a #12 !12 (+get (on) (+nosuch) +',
  ),
  '~a b',
  '&a b',
  '(~* ~a)',
  '(+get (+set))',
  '',
];
const REQUESTS = [
  'get a1',
  'get b1',
  'get c1',
  'get a|x',
  'set a1 v',
  'set b1 v',
  'set c1 v nx',
  'set a1 v get',
  'set c1 v ex 5 GET',
  'mget a1 b1',
  'mget b1 c1 a1',
  'mset a1 b1 c1 v',
  'del a1 c1',
  'exists c1',
  'strlen b1',
  'type a1',
  'ttl c1',
  'incr a1',
  'append c1 x',
  'getdel a1',
  'getex a1',
  'setnx c1 v',
  'expire c1 5',
  'copy b1 c1',
  'rename a1 c1',
  'touch b1 c1',
  'sort a1 store c1',
  'sort c1 limit 0 1 store a1 store b1',
  'georadius a1 1 1 1 km store c1',
  'lmove a1 c1 left left',
  'sunionstore c1 a1 b1',
  'zunionstore c1 2 a1 b1',
  'keys *',
  'scan 0',
  'dbsize',
  'flushall',
  'publish a1 m',
  'publish c1 m',
  'spublish b1 m',
  'subscribe a1 b1',
  'ssubscribe b2',
  'psubscribe a*',
  'psubscribe a1*',
  'psubscribe *',
  'unsubscribe zz',
  'pubsub channels',
  'client id',
  'client kill x',
  'config get x',
  'config set x y',
  'command',
  'command count',
  'select 0',
  'select 1',
  'ping',
  'auth x',
  'hello',
  'reset',
  'info',
  'acl whoami',
  'acl log',
  'acl genpass',
  'acl dryrun a b',
  'cluster info',
].map(split);

/** Redis prints a read-write pattern `*` as `~*`, which cannot be followed by another pattern when it is replayed. */
const plain = (text: string): string => text.replaceAll('%RW~*', '~*');

/** HyperCache repeats no password in an error. */
const withoutPasswords = (reply: string): string => reply.replace(/([ '(][<>])[^']*'/, "$1***'");

function textsOf(value: unknown): unknown {
  if (value instanceof Uint8Array) return plain(latin1Text(value, 0, value.length));
  return Array.isArray(value) ? value.map(textsOf) : value;
}
const parsed = (reply: string): unknown => textsOf(decodeReply(latin1Bytes(reply)));

/** Redis 7.0 recomputes the command rules that it prints. Later versions, and HyperCache, print them as given. */
function withoutCommands(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return value.map((each, at) => (value[at - 1] === 'commands' ? '' : withoutCommands(each)));
}

describeBesideRedis('ACL rules compared with redis-server 7.0', () => {
  let redis: RealRedis;
  let cluster: ReturnType<typeof formed>;
  let client: ReturnType<typeof cluster.client>;
  beforeAll(async () => {
    redis = await RealRedis.start();
    cluster = formed({ nodes: 1 });
    client = cluster.client();
  });
  afterAll(() => redis.stop());

  async function expectSame(commands: readonly string[][], normalize = (reply: string): unknown => reply) {
    const theirs = await redis.run(commands);
    const label = (replies: string[]) => replies.map((reply, at) => [commands[at].join(' '), normalize(reply)]);
    expect(label(commands.map((command) => client.call(command)))).toEqual(label(theirs));
  }

  it.each(SEEDS)('agree for seed %i', async (seed) => {
    const rng = new SeededRng(seed);
    const pick = (items: string[]): string => items[(rng.nextU32() >>> 8) % items.length];
    await expectSame([split('acl setuser u'), split('acl deluser u'), split('acl setuser u')]);
    for (let round = 0; round < 3; round++) {
      const batches = Array.from({ length: 3 }, () => [pick(RULES), pick(RULES), pick(RULES)]);
      // Some clients send a selector as several arguments.
      const rules = [
        ...batches.map((batch) => (seed % 2 ? batch : batch.flatMap(split))),
        [pick(RULES), pick(BAD_RULES)],
      ];
      await expectSame(
        rules.map((words) => ['acl', 'setuser', 'u', ...words]),
        withoutPasswords,
      );
      await expectSame([split('acl getuser u')], (reply) => withoutCommands(parsed(reply)));
      await expectSame(REQUESTS.map((words) => ['acl', 'dryrun', 'u', ...words]));
    }
    // The line of ACL LIST rebuilds the same user, here and in Redis.
    const lineOf = (name: string) => new RegExp(`user ${name} (.*)\r`).exec(client.call('acl list'))?.[1] ?? '';
    const line = lineOf('u');
    await expectSame([split('acl setuser v'), split('acl deluser v'), split(`acl setuser v ${line}`)]);
    expect(lineOf('v')).toBe(line);
    const dryRuns = (name: string) => redis.run(REQUESTS.map((words) => ['acl', 'dryrun', name, ...words]));
    expect(await dryRuns('v')).toEqual(await dryRuns('u'));
  });

  it('report errors in the same words', () =>
    expectSame(
      [
        'acl dryrun nobody get k',
        'acl dryrun default nosuch',
        'acl dryrun default client nosuch',
        'acl dryrun default get',
        'acl dryrun default',
        'acl genpass 0',
        'acl genpass x',
        'acl genpass 4097',
        'acl genpass 1 2',
        'acl log x',
        'acl log -1',
        'acl log 1 2',
        'acl cat nosuch',
        'config get requirepass',
      ].map(split),
    ));

  it('list the same categories, followed by those of the modules', async () => {
    const namesOf = (reply: string) => reply.match(/[a-z]+/g)!;
    const [theirs] = await redis.run([['acl', 'cat']]);
    expect(namesOf(client.call(['acl', 'cat']))).toEqual([
      ...namesOf(theirs),
      ...MODULE_TYPES.map(({ category }) => category),
      'search',
    ]);
  });

  it('generate passwords of the same length', () =>
    expectSame(['acl genpass', 'acl genpass 1', 'acl genpass 5', 'acl genpass 4096'].map(split), (reply) =>
      reply.replaceAll(/\n[0-9a-f]+/g, (hex) => `\n${hex.length}`),
    ));

  it('refuse requests and log them in the same way', async () => {
    await expectSame(
      [
        'acl log reset',
        'acl setuser w on >pw ~a* &a* +get +publish +psubscribe +acl|log',
        'auth w no',
        'hello 2 auth x y',
        'auth w pw',
        'get b',
        'set a 1',
        'get b',
        'get',
        'publish b m',
        'psubscribe a1*',
        'client id',
        'get a',
        'auth default x',
      ].map(split),
    );
    const fields = (reply: string) => (parsed(reply) as unknown[][]).map((entry) => [...entry.slice(0, 11), entry[12]]);
    await expectSame([split('acl log'), split('acl log 2')], fields);
  });
});
