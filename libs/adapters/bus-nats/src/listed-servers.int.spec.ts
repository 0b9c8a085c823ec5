// Servers that announce each other by IP address, with a certificate that covers only the configured host name.
import dns from 'node:dns';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { makeCertificate } from '../../../../test/support/certificates.js';
import { type NatsServer, rejoin, startNatsCluster } from '../../../../test/support/nats-server.js';
import { fileNeeds } from '../../../../test/support/prerequisites.js';
import { until } from '../../../../test/support/until.js';
import { connectNats, type NatsBus } from './index.js';
import { connectToListed } from './listed-servers.js';

fileNeeds('nats-server', 'openssl');

const NAME = 'nats.test';
let folder: string;
let servers: NatsServer[] = [];
let bus: NatsBus | undefined;

afterAll(async () => {
  mock.restoreAll();
  await bus?.close();
  await Promise.all(servers.map((server) => server.stop()));
  rmSync(folder, { recursive: true, force: true });
});

it('checks announced servers against the configured name in a probe, a move and a later reconnect', async () => {
  folder = mkdtempSync(join(tmpdir(), 'hc-nats-tls-'));
  const issuer = makeCertificate(folder, 'ca');
  const { cert, key } = makeCertificate(folder, 'server', { issuer, onlyName: NAME });
  const config = `tls { cert_file: "${cert}", key_file: "${key}", timeout: 30 }`;
  servers = await startNatsCluster(3, config);
  const [first, ...announced] = servers;
  const { lookup } = dns;
  mock.method(dns, 'lookup', (host, options, done) => lookup(host === NAME ? '127.0.0.1' : host, options, done));
  const tls = { caFile: issuer.cert };
  await announced[1].stop();
  const open = await connectNats({
    servers: [`tls://${NAME}:${first.port}`],
    tls,
    reconnectWaitMs: 20,
  });
  bus = open;
  const addressOf = ({ port }: NatsServer): string => `127.0.0.1:${port}`;
  const isListed = (server: NatsServer): boolean =>
    open.connection.getServers().some(({ listen, tlsName }) => listen === addressOf(server) && tlsName === NAME);
  await rejoin(announced[1], servers, config);
  await until('the servers are known by name', () => announced.every(isListed));

  const probe = await connectToListed(open.connection, addressOf(announced[1]), { tls });
  expect(probe?.getServer()).toBe(addressOf(announced[1]));
  await probe?.close();

  const old = open.connection;
  process.kill(first.pid, 'SIGUSR2');
  await until('the bus has moved', () => open.connection !== old && old.isClosed());
  const [used, last] = open.connection.getServer() === addressOf(announced[0]) ? announced : announced.toReversed();
  expect(open.connection.getServer()).toBe(addressOf(used));

  await used.stop();
  await until(
    'it has reconnected',
    () => open.status === 'connected' && open.connection.getServer() === addressOf(last),
  );
}, 60_000);
