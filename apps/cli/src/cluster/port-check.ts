/** Checks the fixed ports of a cluster before any process starts. */
import { createServer } from 'node:net';
import { hostAndPort, usableAddresses } from '#libs/server/config';
import { NATS_HOST } from '#libs/server/launcher';
import type { ClusterOptions } from './cluster-options.js';

interface WantedPort {
  readonly host: string;
  readonly port: number;
  readonly flag: string;
}

/** Returns one line for each port that cannot be used. */
export async function unavailablePorts(options: ClusterOptions): Promise<string[]> {
  const hosts = (await usableAddresses(options.host)).map(({ host }) => host);
  const problems: (string | undefined)[] = [];
  // One at a time, because `::` and `0.0.0.0` would collide with each other.
  for (const wanted of fixedPorts(options, hosts)) problems.push(await tryListening(wanted));
  return problems.filter((problem) => problem !== undefined);
}

function fixedPorts(
  { gateways, respPort, httpPort, natsPort, natsUrl }: ClusterOptions,
  hosts: readonly string[],
): WantedPort[] {
  const wanted: WantedPort[] = [];
  for (let index = 0; index < gateways; index++) {
    for (const host of hosts) {
      if (respPort !== 0) wanted.push({ host, port: respPort + index, flag: '--resp-port' });
      if (httpPort !== 0) wanted.push({ host, port: httpPort + index, flag: '--http-port' });
    }
  }
  if (natsUrl === undefined && natsPort !== 0) wanted.push({ host: NATS_HOST, port: natsPort, flag: '--nats-port' });
  return wanted;
}

function tryListening(wanted: WantedPort): Promise<string | undefined> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', (error: NodeJS.ErrnoException) => resolve(explain(error.code, wanted)));
    server.listen({ host: wanted.host, port: wanted.port, exclusive: true }, () =>
      server.close(() => resolve(undefined)),
    );
  });
}

function explain(code: string | undefined, { host, port, flag }: WantedPort): string {
  if (code === 'EACCES') return `port ${port} needs more rights: choose one above 1023 with ${flag}`;
  if (code !== 'EADDRINUSE')
    return `cannot listen on ${hostAndPort(host, port)} (${code}): choose another with --host or ${flag}`;
  const reuse =
    flag === '--nats-port' ? `, or set NATS_URL=nats://${host}:${port} to use the server that runs there` : '';
  return `port ${port} is in use on ${host}: choose another with ${flag}, or 0 for a free one${reuse}`;
}
