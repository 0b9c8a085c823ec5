/** Compares the commands about clients and the server with Redis 8 and Valkey, in RESP2 and RESP3. */
import { decodeReply } from '#libs/protocol/resp';
import { describeBesideRedis8, describeBesideValkey, RealRedis } from '../../../../test/support/real-redis.js';
import { standalone } from './standalone.support.spec.js';

const lines = (text: string): string[] => text.trim().split(/\s*[;\n]\s*/);
const wordsOf = (line: string): string[] => line.split(' ').map((word) => (word === '""' ? '' : word));

const OF_BOTH = lines(`
  role; role x; client pause; client pause x; client pause -1; client pause 1.5; client pause 9223372036854775807
  client pause 1 x; client pause x x; client pause 0; client pause 0 write; client unpause; client unpause x
  waitaof 0 0 0; waitaof 1 0 0; waitaof 2 0 0; waitaof -1 0 0; waitaof x 0 0; waitaof 0 -1 0; waitaof 0 x 0
  waitaof 0 0 -1; waitaof 0 0 x; waitaof 0 0 9223372036854775807; waitaof 0 1 10; waitaof 0 0
  multi; set k v; waitaof 0 1 0; exec; module; module list x; module nosuch; memory purge; lolwut version x
  shutdown abort; shutdown x; shutdown save nosave; shutdown abort now; cluster myshardid; cluster replicas x
  client kill maxage x; client kill maxage 0; client kill maxage 1000; client kill maxage 1 x
  client kill id -1 skipme no; client kill id 999 x; client list foo bar; client list name
  migrate 127.0.0.1 0 none 0 0; migrate 127.0.0.1 0 "" 0 0 keys; migrate 127.0.0.1 0 k x 0; migrate 127.0.0.1 0 k 0 x; migrate 127.0.0.1 0 k x 0 x; migrate 127.0.0.1 0 k 0 0 auth
  migrate 127.0.0.1 0 k 0 0 auth2 u; migrate 127.0.0.1 0 k 0 0 keys a; command getkeysandflags migrate 127.0.0.1 0 "" 0 0 auth keys keys a b
  command getkeys migrate 127.0.0.1 0 a 0 0 auth2 keys b
  command getkeysandflags set a b; command getkeysandflags sort a store b; command getkeysandflags mset a b c d`);
const OF_REDIS = lines(`
  client pause 1 write x; client kill id x; client list id x; client list id 0; client list id 999 x; multi; shutdown; exec
  command getkeysandflags set k v ifeq x; command getkeysandflags set k v ifne x get; command getkeysandflags delex k
  command getkeysandflags delex k ifeq v; command getkeysandflags msetex 2 a b c d ex 1`);
const WAITS_IN_SCRIPTS = lines(`
  'wait', 1, 0; 'wait', 0, 50; 'wait', 'x', 0; 'wait', 1, -1; 'wait', 1, 'x'; 'wait', 1, '9223372036854775807'
  'waitaof', 0, 1, 0; 'waitaof', 2, 0, 0; 'waitaof', 0, -1, 0; 'waitaof', 0, 0, -1`).map((words) => [
  'eval',
  `redis.call('set', 'k', 1) return redis.pcall(${words})`,
  '0',
]);
const NUMERIC_SORTS = ['""', ' 1', '1 ', '0x10', '+1', 'inf', 'nan', '1e999', '1e-999'].flatMap((text) => [
  ['rpush', 'numbers', '2', text.replace('""', '')],
  ['set', 'weight:2', text.replace('""', '')],
  ...lines('sort numbers; sort numbers alpha; sort_ro numbers by weight:*; sort numbers by none:*; del numbers'),
]);
const FILTERS = lines(`
  id 999 998; idle x; idle 0; idle 1000; not-idle 1; not-maxage 1; not-skipme no; flags z; not-flags z; db x; db 16; not-db x
  not-db -1; not-user nosuch; not-type x; type primary; skipme x; capa x; not-capa x; name ""; lib-ver ""; name me; name Me
  name x name me; not-name me; not-name ""; lib-name lib; not-lib-name lib; lib-ver 1; not-lib-ver 1; db 0; db 3; not-db 3
  user default; not-user default; type NORMAL; not-type normal; not-type pubsub; ip 127.0.0.1; ip 127.0.0; not-ip 127.0.0.1
  addr x; not-addr x; not-laddr x; capa r; capa ""; not-capa r; flags ""; flags eT; flags eP; not-flags e; not-flags eP
  not-id 999 998; not-id 999 name x; maxage 1000; skipme yes; db 3 name me lib-name lib`).concat(
  [...'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'].map((letter) => `flags ${letter}`),
);
const SHA = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';
const OF_VALKEY = [
  ...lines(
    `client capa; client list user nosuch; client list capa r; client list flags N; client list not-name ""; client capa x REDIRECT; script show x; script show ${SHA}`,
  ),
  ['eval', 'return 1', '0'],
  ...lines(`script show ${SHA.toUpperCase()}; script flush; script show ${SHA}; shutdown safe abort`),
  ...lines('client setname me; client setinfo lib-name lib; client no-evict on; client no-touch on; select 3'),
  ...FILTERS.flatMap((filter) => [`client list ${filter}`, `client kill ${filter}`]),
];

/** Reduces a list of clients to their names, and omits the offset of ROLE, which each server counts in its own way. */
function comparable(reply: string): string {
  if (reply.startsWith('*3\r\n$6\r\nmaster')) return reply.replace(/:\d+/, ':offset');
  return /^[$=]\d+\r\n(?:txt:)?id=/.test(reply) ? reply[0] + reply.match(/ name=\S*/g)!.join() : reply;
}

function compare(program: string, commands: readonly (string | string[])[], rows: readonly string[]): void {
  it.each(['2', '3'])('replies alike in RESP%s', async (protocol) => {
    const requests = commands.map((command) => (typeof command === 'string' ? wordsOf(command) : command));
    const real = await RealRedis.start(program);
    const [, ...theirs] = await real.run([['hello', protocol], ...requests]).finally(() => real.stop());
    const { cluster, client } = standalone({ isKept: false });
    Object.assign(client.socket, { remoteAddress: '127.0.0.1:50000' });
    client.call(`hello ${protocol}`);
    const ours = requests.map((words) => {
      client.post(words);
      cluster.advance(words[0] === 'waitaof' || words[0] === 'exec' ? 200 : 5);
      return client.socket.take();
    });
    const labelled = (replies: string[]) => replies.map((reply, i) => `${requests[i].join(' ')}: ${comparable(reply)}`);
    expect(labelled(ours)).toEqual(labelled(theirs));
  });

  it('has the same arity, flags and ACL categories', async () => {
    const request = ['command', 'info', ...rows];
    const real = await RealRedis.start(program);
    const [theirs] = await real.run([request]).finally(() => real.stop());
    const fields = (reply: string) =>
      (decodeReply(Buffer.from(reply)) as string[][][]).map(([name, arity, flags, , , , categories]) => [
        Buffer.from(name).toString(),
        arity,
        flags.toSorted(),
        categories,
      ]);
    expect(fields(standalone().client.call(request))).toEqual(fields(theirs));
  });
}

const ROWS = 'role waitaof shutdown client|pause client|unpause module module|list lolwut cluster|myshardid'.split(' ');

describeBesideRedis8('the server commands beside Redis 8', (program) => {
  compare(program, [...OF_BOTH, ...OF_REDIS, ...WAITS_IN_SCRIPTS, ...NUMERIC_SORTS], ROWS);

  it('sends the notifications of MSETEX in the same order', async () => {
    const requests = lines(`
      hello 3; psubscribe __keyevent*; msetex 2 a 1 b 2 ex 100; msetex 1 a 1 keepttl; msetex 1 b 1; set a 1 ex 100; ping`);
    const real = await RealRedis.start(program);
    await real.run([['config', 'set', 'notify-keyspace-events', 'EAn']]);
    const theirs = await real.talk(requests.map(wordsOf)).finally(() => real.stop());
    const { cluster, client } = standalone({ isKept: false });
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('EAn', buses[1]);
    const events = (text: string) => text.match(/@0__:\w+\r\n\$1\r\n\w/g);
    expect(events(theirs)).toHaveLength(10);
    expect(events(requests.map((line) => client.call(line)).join(''))).toEqual(events(theirs));
  });
});

describeBesideValkey('the server commands beside Valkey', (program) => {
  compare(program, [...OF_BOTH, ...OF_VALKEY], [...ROWS, 'client|capa', 'script|show']);
});
