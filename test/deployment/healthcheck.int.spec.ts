// The image's health check, against a server on the loopback interface.
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { freePort } from '../support/free-port.js';
import { temporaryFolder } from '../support/hypercache.js';
import { runProgram } from '../support/programs.js';
import { readText, ROOT } from '../support/source-tree.js';

const COMMAND: string[] = JSON.parse(/^HEALTHCHECK .* CMD (.*)$/m.exec(readText('Dockerfile'))![1]);

let server: Server | undefined;
let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
  writeFileSync(join(folder, 'sleep'), `#!/bin/sh\necho "$1" >>"${folder}/sleeps"\n`, { mode: 0o755 });
});
afterEach(() => {
  rmSync(folder, { recursive: true });
  server?.close().closeAllConnections();
  server = undefined;
});

const checkPort = (port: number, env = {}) =>
  runProgram(COMMAND, `${ROOT}/infra/docker`, {
    PATH: `${folder}:${process.env['PATH']}`,
    HEALTH_FILE: join(folder, 'passed'),
    HC_ADMIN_PORT: String(port),
    ...env,
  });

async function listen(listener: RequestListener): Promise<number> {
  server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const check = async (listener: RequestListener, env = {}) => checkPort(await listen(listener), env);

describe('the health check', () => {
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
    expect(await checkPort(await freePort())).toMatchObject({ code: 1, output: 'the service is not listening yet\n' });
  });

  it('fails if the server closes the connection', async () => {
    expect(await check((request) => request.socket.destroy())).toMatchObject({ code: 1 });
  });

  it('ends by itself if the server never responds', async () => {
    expect(await check(() => {})).toMatchObject({ code: 1, output: 'no response within 2.5 s\n' });
  });

  it('keeps checking a healthy service for a minute, and reports each change at once', async () => {
    let requests = 0;
    let failsFrom = Infinity;
    const port = await listen((_, response) => response.writeHead(++requests < failsFrom ? 200 : 503).end('reason'));
    const run = async (firstFailure = Infinity) => {
      [requests, failsFrom] = [0, firstFailure];
      const { code, output } = await checkPort(port);
      expect(output).toContain('reason');
      return { code, requests };
    };
    expect(await run()).toEqual({ code: 0, requests: 1 });
    expect(await run()).toEqual({ code: 0, requests: 12 });
    expect(readFileSync(join(folder, 'sleeps'), 'utf8')).toBe('5\n'.repeat(11));
    expect(await run(3)).toEqual({ code: 1, requests: 3 });
    expect(await run(1)).toEqual({ code: 1, requests: 1 });
    expect(await run()).toEqual({ code: 0, requests: 1 });
  });

  it('passes if it cannot record its result', async () => {
    const env = { HEALTH_FILE: join(folder, 'missing/passed') };
    expect(await check((_, response) => response.end(), env)).toMatchObject({ code: 0 });
  });
});
