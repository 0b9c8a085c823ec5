import { request, type IncomingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';
import { RestFixture } from '../testing/rest-fixture.js';

const STORES = '/api/v1/stores';
const BATCH_SET = `${STORES}/default/batch/set`;
const APP = 'https://app.example';
const BROWSERS = {
  allowedOrigins: ['HTTPS://App.Example:443/'],
  knownHosts: ['Cache.Example'],
  checksHostOn: () => true,
};

interface Reply {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** `fetch` cannot set Host. */
function send({ url }: RestFixture, method: string, path: string, headers: Record<string, string>): Promise<Reply> {
  return new Promise((resolve, reject) => {
    request(url + path, { method, headers }, async (response) => {
      resolve({ status: response.statusCode, headers: response.headers, body: await text(response) });
    })
      .on('error', reject)
      .end(method === 'POST' ? '{"entries":[{"key":"k","value":"v"}]}' : undefined);
  });
}

let rest: RestFixture;
beforeAll(async () => {
  rest = await RestFixture.start({ browsers: BROWSERS });
});
afterAll(() => rest.stop());

describe('a page on another origin', () => {
  it.each([
    ['POST', BATCH_SET, 'http://other.example'],
    ['POST', BATCH_SET, 'null'],
    ['POST', BATCH_SET, 'http://127.0.0.1:1'],
    ['POST', BATCH_SET, 'http://app.example'],
    ['POST', BATCH_SET, `${APP}.other.example`],
    ['POST', '/api/v1/cluster/nodes/s1/drain', 'http://other.example'],
    ['POST', '/api/v1/cluster/nodes/s1/failover', 'http://other.example'],
    ['GET', `${STORES}/default/keys/k`, 'http://other.example'],
    ['OPTIONS', BATCH_SET, 'http://other.example'],
  ])('cannot %s %s from %s', async (method, path, origin) => {
    rest.gateway.executed.length = 0;
    const { status, headers, body } = await send(rest, method, path, { origin });
    expect([status, headers['access-control-allow-origin']]).toEqual([403, undefined]);
    expect(JSON.parse(body)).toMatchObject({ code: 'ORIGIN_NOT_ALLOWED', correlation_id: headers['x-request-id'] });
    expect([rest.gateway.executed, rest.gateway.asked]).toEqual([[], []]);
  });

  it('can link to the API but not embed it', async () => {
    const load = async (destination: string): Promise<number | undefined> =>
      (await send(rest, 'GET', STORES, { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': destination })).status;
    expect([await load('document'), await load('script'), await load('iframe')]).toEqual([200, 403, 403]);
  });
});

describe('a page on the same origin', () => {
  it('can write, also through a proxy', async () => {
    expect((await send(rest, 'POST', BATCH_SET, { origin: rest.url })).status).toBe(200);
    const proxied = { origin: 'https://cache.example', 'sec-fetch-site': 'same-origin' };
    expect((await send(rest, 'POST', BATCH_SET, proxied)).status).toBe(200);
  });
});

describe('a page on an allowed origin', () => {
  it('can write, and read values, headers and errors', async () => {
    expect((await send(rest, 'POST', BATCH_SET, { origin: APP })).status).toBe(200);
    expect((await send(rest, 'GET', `${STORES}/default/keys/k`, { origin: APP })).headers).toMatchObject({
      'access-control-allow-origin': APP,
      'access-control-expose-headers': expect.stringMatching(/ETag.*X-TTL-Ms/),
      vary: 'Origin, Accept, Authorization',
    });
    const missing = await send(rest, 'GET', `${STORES}/nosuch`, { origin: APP });
    expect([missing.status, missing.headers['access-control-allow-origin']]).toEqual([404, APP]);
  });
});

describe('the Host header', () => {
  it.each([
    ['localhost:8080', 200],
    ['app.localhost', 200],
    ['[::1]:8080', 200],
    ['10.0.0.7', 200],
    ['cache.EXAMPLE.:80', 200],
    ['gateway-2:8080', 200],
    ['hypercache.cache.svc:8080', 200],
    ['hypercache.cache.svc.cluster.local.', 200],
    ['host.docker.internal', 200],
    ['example.', 403],
    ['cache.local.rebound.example', 403],
    ['rebound.example:80:80', 403],
    ['rebound.example:8080', 403],
    ['localhost.rebound.example', 403],
    ['127.0.0.1.rebound.example', 403],
  ])('%s gets %i without a login', async (host, status) => {
    const { status: actual, body } = await send(rest, 'GET', STORES, { host, 'sec-fetch-site': 'same-origin' });
    expect([actual, body.includes('HOST_NOT_ALLOWED')]).toEqual([status, status === 403]);
  });
});

describe('with a login', () => {
  const authorization = 'Bearer token-of-tests';
  let guarded: RestFixture;
  beforeAll(async () => {
    guarded = await RestFixture.start({ browsers: BROWSERS, tokens: ['token-of-tests'] });
  });
  afterAll(() => guarded.stop());

  it('any host is accepted, but not any origin', async () => {
    expect((await send(guarded, 'GET', STORES, { authorization, host: 'any.example' })).status).toBe(200);
    expect((await send(guarded, 'GET', STORES, { authorization, origin: 'http://other.example' })).status).toBe(403);
  });

  it('a preflight needs no credentials', async () => {
    const { status, headers } = await send(guarded, 'OPTIONS', `${STORES}/default/keys/k`, {
      origin: APP,
      'access-control-request-method': 'PUT',
      'access-control-request-headers': 'authorization,if-match',
    });
    expect(status).toBe(204);
    expect(headers).toMatchObject({
      'access-control-allow-origin': APP,
      'access-control-allow-methods': expect.stringContaining('PUT'),
      'access-control-allow-headers': 'authorization,if-match',
    });
  });
});
