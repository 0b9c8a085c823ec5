// Random writes of every type to a Redis server or cluster, and a dump of all keys that does not use the product's code.
import type { Cluster, Redis } from 'ioredis';

type Command = (string | number)[];

const LIBRARY =
  "#!lua name=load\nredis.register_function('bump', function(keys) return redis.call('INCRBY', keys[1], 3) end)";
const SCRIPT = `
  redis.call('DECRBY', KEYS[1], ARGV[1])
  redis.call('INCRBY', KEYS[2], ARGV[1])
  redis.call('RPUSH', KEYS[3], redis.call('TIME')[2])
  redis.call('PEXPIRE', KEYS[3], 3600000)`;
const TAGS = 20;
const CONCURRENCY = 8;
/** The errors that random commands get from a healthy server, and while a node fails over or moves slots. */
const EXPECTED = /no such key|NOGROUP|BUSYGROUP|Connection is closed|LOADING|CLUSTERDOWN|TRYAGAIN|UNBLOCKED|READONLY/;

/** Each function returns the commands of one write. Several commands form a transaction. */
function writesOf(random: (below: number) => number, hasFieldExpiry: boolean): (() => Command[])[] {
  const tag = `{${random(TAGS)}}`;
  const key = (type: string): string => `${tag}${type}:${random(3)}`;
  const member = `m${random(30)}`;
  const shortMs = 20 + random(400);
  const [stream, hash] = [key('stream'), key('hash')];
  const fieldWrites = [
    () => [['HPEXPIRE', hash, random(2) === 0 ? shortMs : 3_600_000, 'FIELDS', 1, member]],
    () => [['HEXPIRE', hash, 7_200, 'GT', 'FIELDS', 2, member, 'm1']],
    () => [['HSETEX', hash, 'PX', random(2) === 0 ? shortMs : 3_600_000, 'FIELDS', 1, member, 5]],
    () => [['HGETEX', hash, 'PERSIST', 'FIELDS', 1, member]],
  ];
  return [
    () => [['INCR', `${tag}count`]],
    () => [['APPEND', key('text'), member]],
    () => [['SET', key('text'), member, 'PX', shortMs]],
    () => [['SETEX', key('text'), 3_600, member]],
    () => [['PERSIST', key('text')]],
    () => [['EXPIRE', key('text'), 7_200, 'GT']],
    () => [['GETEX', key('text'), 'EX', 5_000]],
    () => [['MSET', key('text'), 1, key('text'), 2]],
    () => [['RENAME', key('text'), key('text')]],
    () => [['COPY', key('text'), key('copy'), 'REPLACE']],
    () => [['DEL', key('copy'), key('float')]],
    () => [['INCRBYFLOAT', key('float'), 0.1]],
    () => [['SETBIT', key('bits'), random(500), random(2)]],
    () => [['PFADD', key('visitors'), random(100_000)]],
    () => [['PFCOUNT', key('visitors')]],
    () => [['RPUSH', key('list'), member, member]],
    () => [['LMOVE', key('list'), key('list'), 'LEFT', 'RIGHT']],
    () => [['BLMPOP', 0.001, 1, key('list'), 'LEFT']],
    () => [['PEXPIRE', key('list'), shortMs]],
    () => [['SADD', key('set'), member, random(9)]],
    () => [['SPOP', key('set'), 2]],
    () => [['SUNIONSTORE', key('set'), key('set'), key('set')]],
    () => [['ZINCRBY', key('zset'), 1 / 3, member]],
    () => [['ZPOPMIN', key('zset')]],
    () => [['GEOADD', key('geo'), random(170) + 0.123, random(80) + 0.456, member]],
    () => [['HINCRBY', hash, member, 2]],
    () => [['HINCRBYFLOAT', hash, 'float', 0.5]],
    () => [['XADD', stream, 'MAXLEN', '~', 5, 'LIMIT', 500, '*', 'field', member]],
    () => [['XGROUP', 'CREATE', stream, 'readers', '0', 'MKSTREAM']],
    () => [['XREADGROUP', 'GROUP', 'readers', member, 'COUNT', 2, 'STREAMS', stream, '>']],
    () => [['XAUTOCLAIM', stream, 'readers', member, 0, '0', 'COUNT', 2]],
    () => [['XTRIM', stream, 'MAXLEN', 3]],
    () => [['EVAL', SCRIPT, 3, key('account'), key('account'), key('log'), random(50)]],
    () => [['FCALL', 'bump', 1, `${tag}count`]],
    () => [
      ['INCR', `${tag}count`],
      ['LPUSH', key('log'), member],
    ],
    ...(hasFieldExpiry ? fieldWrites : []),
  ];
}

export class MixedLoad {
  writes = 0;
  /** The names of commands that are left out for now. */
  paused: readonly string[] = [];
  private isRunning = true;
  private readonly workers: Promise<unknown>;

  private constructor(client: Redis | Cluster, hasFieldExpiry: boolean) {
    let state = 1;
    const random = (below: number): number => (state = (state * 48_271) % 0x7fff_ffff) % below;
    const work = async (): Promise<void> => {
      for (; this.isRunning; this.writes++) {
        const writes = writesOf(random, hasFieldExpiry);
        const commands = writes[random(writes.length)]().map(([name, ...args]) => [
          String(name).toLowerCase(),
          ...args,
        ]);
        const [[name, ...args]] = commands;
        if (this.paused.includes(String(name))) continue;
        await (commands.length > 1 ? client.multi(commands).exec() : client.call(String(name), ...args)).catch(
          (error) => {
            if (!EXPECTED.test(error.message)) throw error;
          },
        );
        if (this.writes % CONCURRENCY === 0) await new Promise((resolve) => setTimeout(resolve, 5));
      }
    };
    this.workers = Promise.all(Array.from({ length: CONCURRENCY }, work));
  }

  static async start(client: Redis | Cluster, primaries: readonly Redis[], hasFieldExpiry: boolean) {
    for (const primary of primaries) await primary.call('FUNCTION', 'LOAD', 'REPLACE', LIBRARY);
    return new MixedLoad(client, hasFieldExpiry);
  }

  /** Resolves after that many further writes, or rejects if the load has failed. */
  async run(writes: number): Promise<void> {
    for (const end = this.writes + writes; this.writes < end;) {
      await Promise.race([this.workers, new Promise((resolve) => setTimeout(resolve, 10))]);
    }
  }

  /** Returns when the short expiries have passed too. */
  async stop(): Promise<void> {
    this.isRunning = false;
    await this.workers;
    await new Promise((resolve) => setTimeout(resolve, 450));
  }
}

/** Returns the values and expiries of all keys of the servers' selected databases. */
export async function dumpKeys(servers: readonly Redis[], hasFieldExpiry = false): Promise<Record<string, unknown>> {
  const dump: Record<string, unknown> = {};
  for (const server of servers) {
    const read = async (key: string): Promise<void> => {
      const [value, expiry] = [await valueOf(server, key, hasFieldExpiry), await server.pexpiretime(key)];
      if (value !== undefined) dump[key] = { value, expiry };
    };
    await Promise.all((await server.keys('*')).map(read));
  }
  return dump;
}

async function valueOf(server: Redis, key: string, hasFieldExpiry: boolean): Promise<unknown> {
  switch (await server.type(key)) {
    case 'string':
      if (key.includes('visitors')) return server.pfcount(key);
      return (await server.getBuffer(key))?.toString('latin1');
    case 'list':
      return server.lrange(key, 0, -1);
    case 'set':
      return (await server.smembers(key)).sort();
    case 'zset':
      return (await server.zrange(key, 0, -1, 'WITHSCORES')).map((item, i) => (i % 2 === 0 ? item : Number(item)));
    case 'hash': {
      const values = await server.hgetall(key);
      const fields = Object.keys(values).sort();
      if (fields.length === 0) return undefined;
      return [values, hasFieldExpiry && (await server.call('HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields))];
    }
    case 'stream': {
      const groups = ((await server.xinfo('GROUPS', key)) as string[][]).map(async ([, name, , , , , , lastId]) => {
        const pending = (await server.xpending(key, name, '-', '+', 100_000)) as unknown[][];
        return [name, lastId, pending.map(([id, consumer, , deliveries]) => [id, consumer, deliveries])];
      });
      return [await server.xrange(key, '-', '+'), await Promise.all(groups)];
    }
    default:
      return undefined;
  }
}
