// Keeps the hashes `order:*` of database 0 in a file, and prints the number of orders with each status.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { Redis } from 'ioredis';

const FILE = process.env.MODEL_FILE ?? 'orders.json';
const PREFIX = 'order:';
/** More than the servers' clocks differ. */
const OVERLAP_MS = 5000;

const redis = new Redis(process.env.REDIS_URL ?? 'redis://127.0.0.1:6379', { protocol: 2 });
redis.on('error', (error) => console.error(error.message));

/** `after` is the id of the last change. Each order has its `fields`, and the `position` that they include. */
let model = existsSync(FILE) ? JSON.parse(readFileSync(FILE, 'utf8')) : undefined;
let saved;
/** That of the store `default`, or of a team's own store. */
let feed;
let trimmedId = '0-0';

const objectOf = (list) => Object.fromEntries(list.flatMap((name, i) => (i % 2 === 0 ? [[name, list[i + 1]]] : [])));
const isLater = (a, b) => (a.epoch === b.epoch ? a.sequence > b.sequence : a.epoch > b.epoch);

async function readOrder(orders, key) {
  const [[, fields], [error, position]] = await redis.multi().hgetall(key).call('HC.POSITION', key).exec();
  if (error) throw error;
  const [partition, epoch, sequence] = position;
  orders[key] = { fields: fields ?? {}, position: { partition, epoch, sequence } };
}

/** The id is taken before the scan, so the feed has every change that the scan misses. */
async function copyOrders() {
  const startMs = (await redis.time())[0] * 1000 - OVERLAP_MS;
  const orders = {};
  for await (const keys of redis.scanStream({ match: `${PREFIX}*` }))
    await Promise.all(keys.map((key) => readOrder(orders, key)));
  return { after: Number.parseInt(trimmedId) >= startMs ? trimmedId : `${startMs}-0`, orders };
}

async function apply({ orders }, { cause, key, database = '0', type, commands, ...change }) {
  const position = { partition: +change.partition, epoch: +change.epoch, sequence: +change.sequence };
  const isNews = (order) => order.position.partition === position.partition && isLater(position, order.position);
  if (database !== '0') return;
  if (cause === 'cleared') for (const name in orders) if (isNews(orders[name])) delete orders[name];
  if (!key?.startsWith(PREFIX) || cause === 'expire') return;
  const known = orders[key];
  if (known && known.position.partition !== position.partition) return readOrder(orders, key);
  if (known && !isNews(known)) return;
  if (cause !== 'set' || type !== 'hash') return void delete orders[key];
  const steps = JSON.parse(commands ?? '[]');
  const [first] = steps[0] ?? [];
  if (first !== 'DEL' && !(known && first?.startsWith('H'))) return readOrder(orders, key);
  let fields = { ...known?.fields };
  for (const [name, , ...words] of steps) {
    if (name === 'DEL') fields = {};
    if (name === 'HSET') fields = { ...fields, ...objectOf(words) };
    if (name === 'HDEL') for (const field of words) delete fields[field];
  }
  orders[key] = { fields, position };
}

/** The data and the id are saved together, so a restart neither skips nor repeats a change. */
function save() {
  writeFileSync(`${FILE}.new`, JSON.stringify(model), { flush: true });
  renameSync(`${FILE}.new`, FILE);
  saved = model;
  const counts = new Map();
  for (const {
    fields: { status },
  } of Object.values(model.orders))
    if (status) counts.set(status, (counts.get(status) ?? 0) + 1);
  console.log(
    [...counts]
      .map(([status, count]) => `${status}=${count}`)
      .sort()
      .join(' ') || 'no orders',
  );
}

for (;;) {
  try {
    feed ??= `__changes__:${objectOf(await redis.call('HELLO')).store ?? 'default'}`;
    model ??= await copyOrders();
    const reply = await redis.call('XREAD', 'COUNT', 1000, 'BLOCK', 1000, 'STREAMS', feed, model.after);
    for (const [id, fields] of reply?.[0][1] ?? []) {
      await apply(model, objectOf(fields));
      model.after = id;
    }
    if (reply || model !== saved) save();
  } catch (error) {
    console.error(error.message);
    const [, first] = /^TRIMMED first=(\S+)/.exec(error.message) ?? [];
    if (first) [model, trimmedId] = [undefined, first];
    else await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}
