// The S3 client against a mock of the ways in which other services are documented or reported to differ.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Rig } from '../../../../../test/migration/rig.js';
import { Archiver } from '../archive/archiver.js';
import { runBackup } from '../file/run-backup.js';
import { runRestore } from '../restore/run-restore.js';
import { openObjects } from './open-objects.js';

const objects = new Map<string, { body: Buffer; token?: string }>();
let upload: { parts: Buffer[]; token?: string } | undefined;
let quirks: Set<string>;

function listing(prefix: string, delimiter: string | null): string {
  const items = [...objects.keys()]
    .filter((key) => key.startsWith(prefix))
    .toSorted()
    .map((key) => {
      const end = delimiter ? key.indexOf(delimiter, prefix.length) + 1 : 0;
      return end > 0
        ? `<CommonPrefixes><Prefix>${key.slice(0, end)}</Prefix></CommonPrefixes>`
        : `<Contents><Key>${key}</Key></Contents>`;
    });
  return `<ListBucketResult>${[...new Set(items)].join('')}</ListBucketResult>`;
}

const server = createServer(async (request, response) => {
  const { method, headers } = request;
  const { pathname, searchParams: query } = new URL(request.url!, 'http://mock');
  const [key, body] = [pathname.slice('/bucket/'.length), Buffer.concat(await request.toArray())];
  const fail = (status: number, code: string) => response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
  if (query.has('list-type'))
    return quirks.has('no listing')
      ? fail(403, 'AccessDenied')
      : response.end(listing(query.get('prefix')!, query.get('delimiter')));
  if (query.has('uploads')) {
    if (method === 'POST') upload = { parts: [], token: headers['x-amz-meta-upload'] };
    return response.end('<Result><UploadId>1</UploadId></Result>');
  }
  if (query.has('uploadId')) {
    if (upload === undefined) return fail(404, 'NoSuchUpload');
    if (method === 'PUT') return upload.parts.push(body) && response.setHeader('ETag', '"1"').end();
    if (method === 'POST' && !quirks.has('upload vanishes'))
      objects.set(key, { body: Buffer.concat(upload.parts), token: upload.token });
    upload = undefined;
    return quirks.has('reply is lost') ? request.socket.destroy() : response.end('<Result/>');
  }
  if (method === 'PUT') {
    if (headers['if-none-match'] && quirks.has('501')) return fail(501, 'NotImplemented');
    if (headers['if-none-match'] && objects.has(key)) return fail(412, 'PreconditionFailed');
    return objects.set(key, { body }) && response.end();
  }
  const object = objects.get(key);
  if (object === undefined && !quirks.has('403')) return fail(404, 'NoSuchKey');
  if (object === undefined || quirks.has('no reads')) return fail(403, 'AccessDenied');
  if (method === 'DELETE') return objects.delete(key) && response.writeHead(204).end();
  return response
    .writeHead(200, { 'content-length': object.body.length, 'x-amz-meta-upload': object.token ?? '' })
    .end(object.body);
});

const ADDRESS = 's3://bucket/cache';
let rig: Rig;
const newArchiver = async () =>
  new Archiver(rig.job, await openObjects(ADDRESS, rig.job), { everyMs: 60_000, keepMs: 60_000 });
const check = (address: string, options = {}) =>
  runRestore(rig.job, address, { stores: [], replicas: new Map(), check: true, ...options });

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => server.close().closeAllConnections());
beforeEach(() => {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  Object.assign(process.env, {
    AWS_ACCESS_KEY_ID: 'key',
    AWS_SECRET_ACCESS_KEY: 'secret',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL: `http://127.0.0.1:${server.address().port}`,
  });
  objects.clear();
  [quirks, rig] = [new Set(), new Rig()];
  rig.call('SET a 1');
});

it('archives to a service that answers conditional writes with 501', async () => {
  quirks.add('501');
  await (await newArchiver()).addPoint();
  await check(ADDRESS);
  expect(rig.output).toMatch(/ignores conditional writes[^]*is intact/);
});

it('repairs a chain on a service that answers 403 for a missing key', async () => {
  quirks.add('403');
  const archiver = await newArchiver();
  await archiver.addPoint();
  rig.call('SET a 2');
  await archiver.addPoint();
  objects.delete([...objects.keys()].find((key) => key.endsWith('1.point'))!);
  await (await newArchiver()).addPoint();
  expect(rig.output).toMatch(/is missing, so a full backup follows[^]*Point 3 .*a full backup/);
  quirks.add('no reads');
  await expect(check(ADDRESS)).rejects.toThrow('AccessDenied');
});

it('finds out whether an upload was completed if the reply is lost', async () => {
  quirks.add('reply is lost');
  await runBackup(rig.job, ADDRESS, []);
  expect(rig.output).toContain('Backed up 1 key');
  quirks.add('upload vanishes');
  await expect(runBackup(rig.job, ADDRESS, [])).rejects.toThrow(/NoSuchUpload.*may have been written\.$/);
});

it('refuses an address that is both a backup and an archive, and says how to name each', async () => {
  await runBackup(rig.job, ADDRESS, []);
  await (await newArchiver()).addPoint();
  await expect(check(ADDRESS)).rejects.toThrow(`use ${ADDRESS}/ for the archive, or add --single`);
  await check(`${ADDRESS}/`);
  await check(ADDRESS, { single: true });
  expect(rig.output).toMatch(/has 1 point from[^]*It holds 1 key/);
  quirks.add('no listing');
  await check(ADDRESS);
});
