// Each client of the tools, without TLS, against a TLS server and against a plain server that closes its connections.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { Connection, tcpServer } from '#libs/tools/client';
import { openMemcachedSource } from '#libs/tools/keys';
import { makeCertificate } from '../../../../test/support/certificates.js';
import { fileNeeds } from '../../../../test/support/prerequisites.js';
import { useLongerTimeout } from '../../../../test/timing/timers.js';
import { GatewaySession } from '../admin/gateway-session.js';
import { GatewayClient } from '../tools/gateway/gateway-client.js';

fileNeeds('openssl');
// The timeout of the probe for TLS.
useLongerTimeout(3_000, 15_000);

let credentials;
beforeAll(() => {
  const folder = mkdtempSync(join(tmpdir(), 'hc-tls-'));
  const { cert, key } = makeCertificate(folder, 'server');
  credentials = { cert: readFileSync(cert), key: readFileSync(key) };
  rmSync(folder, { recursive: true });
});

const at = (port, password?) => ({ gateways: [{ host: '127.0.0.1', port }], password });
const job = async (connection) => (await Connection.open(tcpServer(connection), { retryMs: 0 })).call(['PING']);

describe.each([
  ['an admin command', 'add --tls', (port) => new GatewaySession(at(port), () => undefined).run('PING')],
  ['a backup', 'add --tls', (port) => job(at(port))],
  ['a backup with a password', 'add --tls', (port) => job(at(port, 'secret'))],
  ['a memcached import', 'advice', (port) => openMemcachedSource(tcpServer(at(port), 'advice'), { retryMs: 0 })],
  [
    'a REST tool',
    'use --url https://',
    (port) =>
      new GatewayClient({ url: `http://127.0.0.1:${port}` }, {}).call({ method: 'GET', route: 'state', seconds: 0 }),
  ],
])('%s', (_, advice, run) => {
  async function failureAt(server) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { message } = await run(server.address().port).catch((error) => error);
    server.close();
    return message;
  }

  it.each([{}, { requestCert: true }, { requestCert: true, maxVersion: 'TLSv1.2' }])(
    'suggests TLS for a server with %j',
    async (options) => {
      const server = createTlsServer({ ...credentials, ...options }, (socket) => socket.on('error', () => undefined));
      expect(await failureAt(server)).toContain(`the server speaks TLS: ${advice}`);
    },
  );

  it('does not suggest it for a plain server', async () => {
    expect(await failureAt(createServer((socket) => socket.destroy()))).not.toMatch(/tls/i);
  });
});
