/** The parts of the mixed load that leave state with a connection: subscriptions, blocked commands and tracked keys. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command, CommandClient } from '../lib/command-client.js';
import type { Activity } from './activity.js';
import type { Session } from './session.js';

/** Gives a command time to reach its storage node. The checks hold even if it has not arrived. */
const SETTLE_MS = 5;
const ABANDONED_TTL_MS = 1_000;
const CLOSE_LIMIT_MS = 10_000;

const SUBSCRIPTIONS = [
  { kind: 'subscribe', end: 'unsubscribe', publish: 'PUBLISH', head: () => ['message'] },
  { kind: 'psubscribe', end: 'punsubscribe', publish: 'PUBLISH', head: (name: string) => ['pmessage', name] },
  { kind: 'ssubscribe', end: 'sunsubscribe', publish: 'SPUBLISH', head: () => ['smessage'] },
] as const;

/** Subscribes to a new channel, receives one message from another connection, and unsubscribes. */
export const pubSub: Activity = async (session) => {
  const [subscriber, publisher] = [await session.connect(3), await session.connect()];
  const change = (command: string, channel: string, count: number): Promise<void> => {
    session.send(subscriber, [[command, channel]]);
    return session.pushed(subscriber, [command, channel, count]);
  };
  return async () => {
    const { kind, end, publish, head } = SUBSCRIPTIONS[session.random.below(SUBSCRIPTIONS.length)];
    const [channel, message] = [session.newName(), session.newValue()];
    await change(kind, channel, 1);
    await Promise.all([
      session.pushed(subscriber, [...head(channel), channel, message]),
      session.check(publisher, [[[publish, channel, message], Number.isInteger]]),
    ]);
    await change(end, channel, 0);
  };
};

/** Blocks on a new list until another connection pushes to it, and on another until the timeout. */
export const blocking: Activity = async (session) => {
  const [consumer, producer] = [await session.connect(), await session.connect()];
  return async () => {
    const [key, value] = [session.newName(), session.newValue()];
    await Promise.all([
      session.check(consumer, [
        [
          ['BLPOP', key, 20],
          [key, value],
        ],
      ]),
      sleep(SETTLE_MS).then(() => session.check(producer, [[['RPUSH', key, value], 1]])),
    ]);
    await session.check(consumer, [[['BZPOPMIN', session.newName(), 0.01], null]]);
  };
};

/** Reads a key with tracking, and waits for its invalidation after another connection has deleted it. */
export const tracking: Activity = async (session) => {
  const [reader, writer] = [await session.connect(3), await session.connect()];
  await session.check(reader, [[['CLIENT', 'TRACKING', 'ON'], 'OK']]);
  return async () => {
    const [key, value] = [session.newName(), session.newValue()];
    await session.check(writer, [[['SET', key, value], 'OK']]);
    await Promise.all([
      session.pushed(reader, ['invalidate', [key]], ['invalidate', null]),
      session.check(reader, [[['GET', key], value]]).then(() => session.check(writer, [[['DEL', key], 1]])),
    ]);
  };
};

/** The last commands of a connection that closes without reading their replies. */
const LAST_COMMANDS: readonly ((key: string) => Command[])[] = [
  () => [],
  (key) => [['WATCH', key], ['MULTI'], ['SET', key, 'never']],
  (key) => [['BLPOP', key, `${key}:other`, 0]],
  (key) => [['XREAD', 'BLOCK', 0, 'STREAMS', key, '$']],
  (key) => [
    ['SUBSCRIBE', key],
    ['PSUBSCRIBE', `${key}*`],
    ['SSUBSCRIBE', key],
  ],
  (key) => [
    ['HELLO', 3],
    ['CLIENT', 'TRACKING', 'ON'],
    ['GET', key],
  ],
  (key) => [
    ['HELLO', 3],
    ['CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', key],
  ],
  (key) => [['MULTI'], ...['a', 'b'].map((end) => ['SET', key + end, 'v', 'PX', ABANDONED_TTL_MS]), ['EXEC']],
  (key) => Array.from({ length: 8 }, (_, i) => ['SET', `${key}:${i}`, 'v', 'PX', ABANDONED_TTL_MS]),
];

/** Opens a connection, and closes it with QUIT or abandons it in some state. */
export const connections: Activity = async (session) => async () => {
  const client = await session.connect();
  await session.check(client, [[['CLIENT', 'SETNAME', session.newName()], 'OK']]);
  const closed = once(client.socket, 'close', { signal: AbortSignal.timeout(CLOSE_LIMIT_MS) });
  const isOrderly = session.random.below(LAST_COMMANDS.length) === 0;
  await Promise.all([closed, isOrderly ? session.check(client, [[['QUIT'], 'OK']]) : abandon(session, client)]);
};

/** Ends the connection with FIN or RST, at once or a moment later, and half of the time in the middle of a command. */
async function abandon(session: Session, client: CommandClient): Promise<void> {
  const { random } = session;
  const { socket } = client;
  socket.removeAllListeners('data');
  session.send(client, LAST_COMMANDS[random.below(LAST_COMMANDS.length)](session.newName()));
  if (random.below(2) === 0) socket.write(`*3\r\n$3\r\nSET\r\n$4\r\nhalf\r\n$100000\r\n${session.newValue()}`);
  if (random.below(2) === 0) await sleep(SETTLE_MS);
  if (random.below(2) === 0) socket.resetAndDestroy();
  else socket.destroy();
}
