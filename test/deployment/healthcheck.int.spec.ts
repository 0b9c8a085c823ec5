// The image's health check, against a server on the loopback interface.
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { freePort } from '../support/free-port.js';
import { runProgram } from '../support/programs.js';
import { readText, ROOT } from '../support/source-tree.js';

const COMMAND: string[] = JSON.parse(/^HEALTHCHECK .* CMD (.*)$/m.exec(readText('Dockerfile'))![1]);

let server: Server | undefined;
afterEach(() => {
  server?.close().closeAllConnections();
  server = undefined;
});

const checkPort = (port: number, env = {}) =>
  runProgram(COMMAND, `${ROOT}/infra/docker`, { HC_ADMIN_PORT: String(port), ...env });

async function check(listener: RequestListener, env = {}) {
  server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return checkPort((server.address() as AddressInfo).port, env);
}

describe('the health check', () => {
  it('does not start Node', () => {
    expect(COMMAND).toEqual(['bash', 'healthcheck.sh']);
  });

  it.each([
    ['', '/readyz'],
    ['caught-up', '/readyz?check=caught-up'],
  ])('passes on 200, with READY_CHECK=%s', async (READY_CHECK, url) => {
    const result = await check((request, response) => response.end(request.url), { READY_CHECK });
    expect(result).toMatchObject({ code: 0, output: url });
  });

  it.each([503, 400, 202])('fails on %i, and prints the reasons', async (status) => {
    const body = '{"reasons":["HTTP/1.1 200 OK is not the status"]}';
    expect(await check((_, response) => response.writeHead(status).end(body))).toMatchObject({ code: 1, output: body });
  });

  it('fails if the port is closed', async () => {
    expect(await checkPort(await freePort())).toMatchObject({ code: 1, output: expect.stringContaining('refused') });
  });

  it('fails if the server closes the connection', async () => {
    expect(await check((request) => request.socket.destroy())).toMatchObject({ code: 1 });
  });

  it('ends by itself if the server never responds', async () => {
    expect(await check(() => {})).toMatchObject({ code: 1, output: 'no response within 2.5 s\n' });
  });
});
