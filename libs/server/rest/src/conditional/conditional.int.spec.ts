import { REST_BOUNDS } from '../rest-options.js';
import { RestFixture } from '../testing/rest-fixture.js';

const KEY = '/api/v1/stores/default/keys/k';
const ID = 'default/0/k';
const TAG = '"abcd-00000000000000aa"';
const MODIFIED = 'Fri, 02 Jan 2015 03:00:07 GMT';
const EARLIER = 'Fri, 02 Jan 2015 03:00:06 GMT';
const FUTURE = 'Fri, 01 Jan 2500 00:00:00 GMT';
const UNTIMED = { value: Buffer.from('old'), etag: TAG.slice(1, -1), ttlMs: -1 };
const TIMED = { ...UNTIMED, modifiedAtMs: Date.parse(MODIFIED) + 999 };

type Row = [headers: Record<string, string>, read: number, put: number, remove: number];

let rest: RestFixture;
beforeAll(async () => {
  rest = await RestFixture.start();
});
afterAll(() => rest.stop());

async function send(method: string, headers: Record<string, string>, path = KEY): Promise<number> {
  const response = await rest.fetch(path, { method, headers, body: method === 'PUT' ? Buffer.from('new') : null });
  await response.arrayBuffer();
  return response.status;
}

/** Sends every method to the same entry, and checks that the entry changes only with a successful write. */
async function expectStatuses(entry: typeof UNTIMED | undefined, [headers, read, put, remove]: Row): Promise<void> {
  for (const [method, status] of Object.entries({ GET: read, HEAD: read, PUT: put, DELETE: remove })) {
    rest.gateway.entries.clear();
    if (entry !== undefined) rest.gateway.entries.set(ID, entry);
    expect([method, await send(method, headers)]).toEqual([method, status]);
    expect(rest.gateway.entries.get(ID) !== entry).toBe(status === 201 || status === 204);
  }
}

describe('preconditions on an entry', () => {
  it.each<Row>([
    [{ 'If-Match': TAG }, 200, 204, 204],
    [{ 'If-Match': '*' }, 200, 204, 204],
    [{ 'If-Match': `"a,b",, W/"c" , ${TAG}` }, 200, 204, 204],
    [{ 'If-Match': '"a", "b"' }, 412, 412, 412],
    [{ 'If-Match': `W/${TAG}` }, 412, 412, 412],
    [{ 'If-Match': TAG.toUpperCase() }, 412, 412, 412],
    [{ 'If-Match': TAG.slice(1, -1) }, 412, 400, 400],
    [{ 'If-None-Match': '*' }, 304, 412, 412],
    [{ 'If-None-Match': `"a", W/${TAG}` }, 304, 412, 412],
    [{ 'If-None-Match': '"a", "b"' }, 200, 204, 204],
    [{ 'If-None-Match': TAG.slice(1, -1) }, 200, 400, 400],
    [{ 'If-Unmodified-Since': MODIFIED }, 200, 204, 204],
    [{ 'If-Unmodified-Since': EARLIER }, 412, 412, 412],
    [{ 'If-Unmodified-Since': '2001-01-01' }, 200, 204, 204],
    [{ 'If-Modified-Since': MODIFIED }, 304, 204, 204],
    [{ 'If-Modified-Since': EARLIER }, 200, 204, 204],
    [{ 'If-Modified-Since': '2500' }, 200, 204, 204],
    [{ 'If-Match': TAG, 'If-Unmodified-Since': EARLIER }, 200, 204, 204],
    [{ 'If-Match': TAG, 'If-None-Match': TAG }, 304, 412, 412],
    [{ 'If-Match': '*', 'If-None-Match': '"a"' }, 200, 204, 204],
    [{ 'If-Match': '"a"', 'If-None-Match': TAG }, 412, 412, 412],
    [{ 'If-Unmodified-Since': EARLIER, 'If-None-Match': TAG }, 412, 412, 412],
    [{ 'If-None-Match': '"a"', 'If-Modified-Since': MODIFIED }, 200, 204, 204],
    [{ 'If-None-Match': TAG, 'If-Modified-Since': EARLIER }, 304, 412, 412],
    [{ 'Content-Range': 'bytes 0-2/9' }, 200, 400, 204],
  ])('with timestamps: %j', (...row) => expectStatuses(TIMED, row));

  it.each<Row>([
    [{ 'If-Unmodified-Since': MODIFIED }, 200, 412, 412],
    [{ 'If-Unmodified-Since': FUTURE }, 200, 204, 204],
    [{ 'If-Modified-Since': FUTURE }, 200, 204, 204],
  ])('without timestamps: %j', (...row) => expectStatuses(UNTIMED, row));

  it.each<Row>([
    [{ 'If-Match': '*' }, 404, 412, 412],
    [{ 'If-Match': `"a", ${TAG}` }, 404, 412, 412],
    [{ 'If-None-Match': '*' }, 404, 201, 404],
    [{ 'If-None-Match': TAG }, 404, 201, 404],
    [{ 'If-Unmodified-Since': EARLIER }, 404, 201, 404],
  ])('that does not exist: %j', (...row) => expectStatuses(undefined, row));
});

describe('a write between the check and a conditional write', () => {
  afterEach(() => void Reflect.deleteProperty(rest.gateway, 'execute'));

  /** Replaces the entry right after each read. */
  function interfere(next: () => typeof TIMED): void {
    const { gateway } = rest;
    const execute = gateway.execute.bind(gateway);
    gateway.entries.set(ID, TIMED);
    gateway.execute = (command, options, onReply) =>
      execute(command, options, (reply) => {
        if (gateway.executed.at(-1)?.words[0] === 'HC.GET') gateway.entries.set(ID, next());
        onReply(reply);
      });
  }

  it.each(['PUT', 'DELETE'])('is not lost to %s', async (method) => {
    const newer = { ...TIMED, etag: 'newer', modifiedAtMs: TIMED.modifiedAtMs + 1 };
    interfere(() => newer);
    expect(await send(method, { 'If-Unmodified-Since': MODIFIED })).toBe(412);
    expect(rest.gateway.entries.get(ID)).toBe(newer);
  });

  it('does not fail a condition that still holds', async () => {
    interfere(() => ({ ...TIMED, etag: 'b' }));
    expect(await send('PUT', { 'If-Match': `${TAG}, "b"` })).toBe(204);
  });

  it('is retried a bounded number of times', async () => {
    let reads = 0;
    interfere(() => ({ ...TIMED, etag: `v${++reads}` }));
    expect(await send('PUT', { 'If-None-Match': '"a"' })).toBe(503);
    expect(reads).toBe(REST_BOUNDS.conditionalWriteAttempts);
  });
});

describe('preconditions on other resources', () => {
  it.each<[string, string, Record<string, string>, number]>([
    ['DELETE', 'stores/sessions', { 'If-Match': '"a"' }, 412],
    ['DELETE', 'stores/sessions', { 'If-None-Match': '*' }, 412],
    ['DELETE', 'stores/sessions', { 'If-Unmodified-Since': EARLIER }, 412],
    ['DELETE', 'stores/nosuch', { 'If-Match': '"a"' }, 404],
    ['PATCH', 'config', { 'If-Match': '"a"' }, 412],
    ['POST', 'stores/default/batch/set', { 'If-Match': '*' }, 412],
    ['POST', 'stores/default/batch/set', { 'If-Unmodified-Since': EARLIER }, 412],
    ['POST', 'cluster/rebalance', { 'If-Match': '"a"' }, 412],
    ['GET', 'stores', { 'If-Match': '*', 'If-Modified-Since': FUTURE }, 200],
    ['GET', 'stores', { 'If-Match': '"a"' }, 412],
    ['GET', 'stores', { 'If-None-Match': '*' }, 304],
  ])('%s %s with %j returns %i and changes nothing', async (method, path, headers, status) => {
    rest.gateway.executed.length = 0;
    expect(await send(method, headers, `/api/v1/${path}`)).toBe(status);
    expect([rest.gateway.asked, rest.gateway.executed]).toEqual([[], []]);
  });
});
