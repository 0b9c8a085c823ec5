/** The checks of Jaeger and Prometheus against canned replies. test/observability/jaeger.long.e2e.spec.ts uses the real ones. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { RespClient } from '#libs/tools/client';
import { parseSanityOptions } from './sanity-options.js';
import { checkScrapes } from './scraped-nodes.js';
import { checkTraces } from './trace-arrival.js';

const TRACE_ID = 'a'.repeat(32);
const member = (id: string, role: string, state = 'up') => ['id', id, 'role', role, 'state', state, 'partitions', 0];

function gateway(traceId: string | null = TRACE_ID): RespClient {
  const run = async (...words: string[]) => {
    if (words[0] === 'EXPLAIN')
      return [
        'trace_id',
        traceId,
        'hops',
        [
          ['node', 's1'],
          ['node', 's2'],
        ],
      ];
    if (words[0] === 'TRACEPARENT') throw new Error('ERR there is no node of this name');
    if (words[0] === 'CLUSTER_INFO' || words[1] === 'RING') return [];
    return [
      member('c1', 'coordinator'),
      member('s1', 'storage-node'),
      member('s1--port', 'gateway'),
      member('g0', 'gateway', 'left'),
    ];
  };
  return { name: 'g:1', run } as never;
}

let reply: readonly [status: number, body: unknown];
let last: IncomingMessage;
let url: URL;
const server = createServer((request, response) => {
  last = request;
  response.writeHead(reply[0]).end(typeof reply[1] === 'string' ? reply[1] : JSON.stringify(reply[1]));
});

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = new URL(`http://ada:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}/prefix/`);
});
afterAll(() => void server.close().closeAllConnections());

describe('the check of traces', () => {
  const span = (operationName: string, value = '') => ({ operationName, tags: [{ key: 'hypercache.node', value }] });
  const spans = [
    span('DBSIZE'),
    span('storage.operation', 's1'),
    span('storage.operation', 's2'),
    span('coordinator.change'),
  ];

  it('passes with a span of every role, and shows no login', async () => {
    reply = [200, { data: [{ spans }] }];
    const summary = await checkTraces([gateway()], url, 0);
    expect(summary).toContain(
      `2 storage nodes and the leading coordinator have arrived; see ${url.origin}/prefix/trace/${TRACE_ID}`,
    );
    expect([last.url, last.headers.authorization]).toEqual([
      expect.stringMatching(/^\/prefix\/api\/traces\/\w{32}$/),
      `Basic ${btoa('ada:p@ss')}`,
    ]);
  });

  it.each([
    [200, { data: [{ spans: spans.slice(0, 2) }] }, 'no span of s2, the leading coordinator after'],
    [404, { data: null, errors: [{ code: 404, msg: 'trace not found' }] }, 'no span of the gateway g:1, s1, s2,'],
    [200, { data: [{ spans: [null, { ...spans[1], tags: null }] }] }, 'no span of the gateway g:1, s1, s2,'],
    [404, '404 page not found', 'does not reply like the query API of Jaeger (HTTP 404)'],
    [200, '<!doctype html>', 'does not reply like the query API of Jaeger (HTTP 200)'],
    [401, '', 'refuses the request (HTTP 401)'],
  ])('fails after HTTP %d with %j', async (status, body, text) => {
    reply = [status, body];
    await expect(checkTraces([gateway()], url, 0)).rejects.toThrow(text);
  });

  it('says that tracing is off', () =>
    expect(checkTraces([gateway(null)], url, 0)).rejects.toThrow('tracing is off at g:1'));
});

describe('the check of metrics', () => {
  it('needs a sample of each running process', async () => {
    const result = [{ metric: { node: 'worker-7', exported_node: 'c1' } }];
    reply = [200, { data: { result } }];
    await expect(checkScrapes(gateway(), url, 0)).rejects.toThrow('has no metrics of s1 after');
    reply = [200, { data: { result: [...result, { metric: { node: 's1' } }] } }];
    expect(await checkScrapes(gateway(), url, 0)).toBe('2 nodes scraped');
  });

  it.each([[[1, null]], [null], ['text']])('finds no sample in the result %j', async (result) => {
    reply = [200, { data: { result } }];
    await expect(checkScrapes(gateway(), url, 0)).rejects.toThrow('has no metrics of c1, s1 after');
  });
});

describe('the flags', () => {
  it('must be HTTP addresses', async () => {
    await expect(parseSanityOptions({ jaeger: 'localhost:16686', prometheus: 'http://' }, {})).rejects.toThrow(
      /^--jaeger: allowed.*\n--prometheus: allowed/,
    );
  });
});
