// The S3 client against SeaweedFS, through a proxy that injects the failures that AWS documents.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { fileNeeds } from '../../../../../test/support/prerequisites.js';
import { BUCKET, type SeaweedFs, startSeaweedFs } from '../../../../../test/support/seaweedfs.js';
import { runBackup } from '../file/run-backup.js';
import { runRestore } from '../restore/run-restore.js';
import { Rig } from '../../../../../test/migration/rig.js';
import { Bucket } from './bucket.js';
import { expectObjectStore } from './object-store.support.spec.js';

fileNeeds('weed');

const MIB = 2 ** 20;
const LIMIT_MS = 150_000;
let s3: SeaweedFs;
/** What happens to the next requests: a status with its error code, a reset, or a reply that breaks off. */
let faults: string[];
let seen: { url: string; bytes: number }[];

const proxy = createServer((incoming, outgoing) => {
  const { url = '', method, headers } = incoming;
  const [fault, code] = faults.shift()?.split(' ') ?? [];
  seen.push({ url, bytes: Number(headers['content-length']) });
  if (fault === 'reset') return void incoming.socket.destroy();
  if (code)
    return void incoming
      .resume()
      .on('end', () =>
        outgoing.writeHead(Number(fault)).end(`<Error><Code>${code}</Code><Message>No</Message></Error>`),
      );
  const forwarded = request({ host: '127.0.0.1', port: s3.port, path: url, method, headers }, (reply) => {
    outgoing.writeHead(reply.statusCode!, reply.headers);
    if (fault === 'cut') reply.once('data', (chunk) => outgoing.write(chunk.subarray(0, 1), () => outgoing.destroy()));
    else reply.pipe(outgoing);
  });
  incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
});

const open = (signal = new AbortController().signal) => new Bucket(BUCKET, { retryMs: 60_000, signal });
const timed = (title: string, test: () => Promise<void>): void => it(title, test, LIMIT_MS);

beforeAll(async () => {
  s3 = await startSeaweedFs();
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
}, LIMIT_MS);

beforeEach(() => {
  [faults, seen] = [[], []];
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  Object.assign(process.env, s3.variables, { AWS_ENDPOINT_URL: `http://127.0.0.1:${proxy.address().port}` });
});

afterAll(async () => {
  proxy.close().closeAllConnections();
  await s3?.stop();
});

timed('is an object store', () => expectObjectStore(open().under('a path/')));

timed('lists more than one page', async () => {
  const objects = open().under('many');
  const names = Array.from({ length: 1_008 }, (_, i) => String(1_000 + i));
  for (let at = 0; at < names.length; at += 8)
    await Promise.all(names.slice(at, at + 8).map((name) => objects.create(name, Buffer.of())));
  expect((await objects.list('')).toSorted()).toEqual(names);
  expect(seen.at(-1)!.url).toContain('continuation-token');
});

timed('repeats a request after a transient failure, and only then', async () => {
  const objects = open().under('faults');
  faults = ['503 SlowDown', '500 InternalError', '409 ConditionalRequestConflict', '400 RequestTimeout', 'reset'];
  expect(await objects.create('a', Buffer.from('value'))).toBe(true);
  faults.push('cut');
  expect([String(await objects.read('a')), seen.length]).toEqual(['value', 8]);
  process.env.AWS_SECRET_ACCESS_KEY = 'wrong-secret';
  await expect(open().under('faults').read('a')).rejects.toThrow(
    /^cannot read s3:\S+ SignatureDoesNotMatch(?!.*(wrong-secret|test-access))/,
  );
  expect(seen).toHaveLength(9);
});

timed('uploads in parts, and aborts an upload that is interrupted', async () => {
  const [bytes, interruption] = [randomBytes(17 * MIB), new AbortController()];
  async function* chunks(atEnd: () => void) {
    for (let at = 0; at < bytes.length; at += 1_000_000) yield bytes.subarray(at, at + 1_000_000);
    atEnd();
  }
  // AWS can report the failure of the last step in a reply with the status 200.
  expect(
    await open().upload(
      'large',
      chunks(() => faults.push('', '200 InternalError')),
    ),
  ).toBe(bytes.length);
  expect(seen.filter(({ url }) => url.includes('partNumber')).map((each) => each.bytes / MIB)).toEqual([8, 8, 1]);
  await expect(
    open(interruption.signal).upload(
      'large',
      chunks(() => interruption.abort(new Error('stop'))),
    ),
  ).rejects.toThrow('stop');
  expect((await s3.client.listMultipartUploads({ Bucket: BUCKET })).Uploads ?? []).toEqual([]);
  const copy = await Array.fromAsync(open().download((await open().find('large'))!));
  expect(Buffer.concat(copy).equals(bytes)).toBe(true);
});

timed('holds a compressed and encrypted backup, whose damage is found', async () => {
  const [source, target, url, at] = [
    new Rig(),
    new Rig(),
    `s3://${BUCKET}/one/all`,
    { Bucket: BUCKET, Key: 'one/all' },
  ];
  const restore = (from = url) => runRestore(target.job, from, { stores: [], replicas: new Map(), overwrite: true });
  source.call(`SET a ${'x'.repeat(100_000)}`);
  let losses = 1;
  source.fault = (sent, replies) => {
    if (sent.includes('BEGIN') && losses-- > 0) source.call(`HC.BACKUP END ${/[0-9a-f]{32}/.exec(replies)![0]}`);
    return replies;
  };
  await runBackup({ ...source.job, encryption: { method: 'AES256', keyId: undefined } }, url, []);
  expect(source.output).toContain('starts again');
  const object = await s3.client.getObject(at);
  expect([object.ServerSideEncryption, object.ContentLength! < 5_000]).toEqual(['AES256', true]);
  await restore();
  await s3.client.putObject({ ...at, Body: (await object.Body!.transformToByteArray()).subarray(0, -20) });
  await expect(restore()).rejects.toThrow(/is damaged.*Nothing was changed/);
  await expect(restore(`${url}-not`)).rejects.toThrow('holds no backup');
  expect(target.call('STRLEN a')).toBe(':100000\r\n');
});
