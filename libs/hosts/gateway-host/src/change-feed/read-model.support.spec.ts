// A consumer that follows docs/guides/change-feeds.md, and keeps its copy of the store `default` in a second server.
import { decodeReply, encodeCommand, RespError, type RespValue } from '#libs/protocol/resp';
import { readText } from '../../../../../test/support/source-tree.js';
import { Cluster } from '../whole-stack.support.spec.js';

export const FEED = '__changes__:default';
const GUIDE = readText('docs/guides/change-feeds.md');

export type Command = string | readonly string[];
export type Change = Record<string, string> & { readonly id: string };

/** Texts have one character per byte. An error is its text after a hyphen. */
function plain(value: RespValue): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (value instanceof RespError) return `-${value.message}`;
  return Array.isArray(value) ? value.map(plain) : value;
}

/** Runs commands on one connection, and returns the last reply. The time advances only while a reply is awaited. */
export function connect(cluster: Cluster, gatewayId = 'g1'): (...commands: Command[]) => unknown {
  const { session, socket } = cluster.client(gatewayId);
  const gateway = cluster.gateways.get(gatewayId)!;
  const run = (command: Command): unknown => {
    const words = typeof command === 'string' ? command.split(' ') : command;
    gateway.sockets.onData(session, encodeCommand(words.map((word) => Buffer.from(word, 'latin1'))));
    cluster.network.settle();
    while (!gateway.isIdle(session)) cluster.advance(5);
    return plain(decodeReply(Buffer.from(socket.take(), 'latin1')));
  };
  return (...commands) => commands.map(run).at(-1);
}

export function standalone(options: ConstructorParameters<typeof Cluster>[0] = {}): Cluster {
  const cluster = new Cluster({ nodes: 1, partitionCount: 4, isStandalone: true, ...options });
  cluster.addGateway('g1', { mode: 'standalone' });
  cluster.advance(2_000);
  return cluster;
}

export function changesOf(entries: readonly [string, string[]][]): Change[] {
  return entries.map(([id, fields]) => ({
    id,
    ...Object.fromEntries(fields.flatMap((name, at) => (at % 2 === 0 ? [[name, fields[at + 1]]] : []))),
  }));
}

export function commandsOf({ commands, commands_base64: encoded }: Change): string[][] | undefined {
  if (encoded !== undefined) return JSON.parse(encoded).map((words: string[]) => words.map(atob));
  const latin1 = (word: string): string => Buffer.from(word).toString('latin1');
  return commands && JSON.parse(Buffer.from(commands, 'latin1').toString()).map((words: string[]) => words.map(latin1));
}

type Position = readonly [partition: number, epoch: number, sequence: number];

export class ReadModel {
  /** Its clock stands still, so only the feed removes what has expired. */
  readonly copy = connect(standalone());
  /** The changes that did not say enough. */
  readonly leftOut: Change[] = [];
  /** By database and key. */
  private readonly positions = new Map<string, Position>();

  constructor(
    private readonly source: ReturnType<typeof connect>,
    private after = '0',
  ) {}

  /** Copies one key from the source, with the position that the copy includes. */
  read(database: string, key: string): void {
    const reads = ['DUMP', 'PEXPIRETIME', 'HC.POSITION'].map((name) => [name, key]);
    const [payload, expiresAtMs, position] = this.source(`SELECT ${database}`, 'MULTI', ...reads, 'EXEC');
    this.apply(['SELECT', database], ['DEL', key]);
    if (payload !== null) this.apply(['RESTORE', key, String(Math.max(0, expiresAtMs)), payload, 'ABSTTL']);
    this.positions.set(`${database} ${key}`, position);
  }

  /** Applies the next changes, and returns their number. */
  poll(count = 1_000): number {
    const reply = this.source(`XREAD COUNT ${count} STREAMS ${FEED} ${this.after}`);
    if (typeof reply === 'string') expect(reply).toMatch(/^-CLUSTERDOWN /);
    const changes = Array.isArray(reply) ? changesOf(reply[0][1]) : [];
    for (const change of changes) this.take(change);
    this.after = changes.at(-1)?.id ?? this.after;
    return changes.length;
  }

  catchUp(): void {
    while (this.poll() > 0);
  }

  private take(change: Change): void {
    const { cause, key, database, value, expires_at_ms: expiresAtMs } = change;
    const position = [change.partition, change.epoch, change.sequence].map(Number) as unknown as Position;
    if (cause === 'cleared') return this.clear(database, position);
    const known = this.positions.get(`${database} ${key}`);
    if (known !== undefined && known[0] !== position[0]) return this.read(database, key);
    if (known !== undefined && !isLater(position, known)) return;
    const commands = value === undefined ? commandsOf(change) : [['SET', key, value]];
    if ('values_left_out' in change || (cause === 'set' && commands === undefined)) this.leftOut.push(change);
    if (cause === 'set' && commands === undefined) return this.read(database, key);
    const builds =
      cause === 'expire' || (cause === 'set' && !['SET', 'DEL', 'RENAME', 'SELECT'].includes(commands![0]?.[0]));
    if (builds && known === undefined) return this.read(database, key);
    for (const [name] of commands ?? []) if (!GUIDE.includes(`\`${name}\``)) throw new Error(`the guide lacks ${name}`);
    this.positions.set(`${database} ${key}`, position);
    this.apply(['SELECT', database]);
    if (cause !== 'set' && cause !== 'expire') return this.apply(['DEL', key]);
    this.apply(...(commands ?? []), expiresAtMs === undefined ? ['PERSIST', key] : ['PEXPIREAT', key, expiresAtMs]);
  }

  private clear(cleared: string | undefined, position: Position): void {
    for (const [name, known] of this.positions) {
      const [database, key] = [name.slice(0, name.indexOf(' ')), name.slice(name.indexOf(' ') + 1)];
      if (known[0] === position[0] && database === (cleared ?? database) && isLater(position, known))
        this.apply(['SELECT', database], ['DEL', key]);
    }
  }

  private apply(...commands: readonly string[][]): void {
    for (const words of commands) {
      const reply = this.copy(words);
      if (/^-[A-Z]/.test(String(reply))) throw new Error(`${words.join(' ').slice(0, 200)}: ${reply}`);
    }
  }
}

function isLater([, epoch, sequence]: Position, [, knownEpoch, knownSequence]: Position): boolean {
  return epoch === knownEpoch ? sequence > knownSequence : epoch > knownEpoch;
}

/** Returns every key of the first two databases with its type, expiry and contents. */
export function contentsOf(run: ReturnType<typeof connect>): Record<string, unknown> {
  const readers: Record<string, (key: string) => unknown> = {
    string: (key) => run(['GET', key]),
    list: (key) => run(['LRANGE', key, '0', '-1']),
    set: (key) => run(['SMEMBERS', key]).sort(),
    zset: (key) => run(['ZRANGE', key, '0', '-1', 'WITHSCORES']),
    'ReJSON-RL': (key) => run(['JSON.GET', key]),
    'MBbloom--': (key) => run(['DUMP', key]),
    hash: (key) => {
      const fields = run(['HKEYS', key]).sort();
      return [
        fields,
        run(['HMGET', key, ...fields]),
        run(['HPEXPIRETIME', key, 'FIELDS', `${fields.length}`, ...fields]),
      ];
    },
    stream: (key) => {
      const [header] = changesOf([['', run(['XINFO', 'STREAM', key])]]);
      const groups = changesOf(run(['XINFO', 'GROUPS', key]).map((fields: string[]) => ['', fields]));
      const pending = groups.map(({ name }) =>
        run(['XPENDING', key, name, '-', '+', '1000']).map((row: unknown[]) => row.with(2, 0)),
      );
      const counters = ['last-generated-id', 'max-deleted-entry-id', 'entries-added'].map((name) => header[name]);
      return [run(['XRANGE', key, '-', '+']), counters, groups, pending];
    },
  };
  const contents: Record<string, unknown> = {};
  for (const database of [0, 1]) {
    for (const key of run(`SELECT ${database}`, 'KEYS *')) {
      const type = run(['TYPE', key]);
      contents[`${database} ${key}`] = [type, run(['PEXPIRETIME', key]), readers[type](key)];
    }
  }
  run('SELECT 0');
  return contents;
}
