/** Checks the fixed ports of a cluster before any process starts. */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';
import { hostAndPort, usableAddresses, type ListenAddress } from '#libs/server/config';
import { NATS_HOST } from '#libs/server/launcher';
import type { Address } from '#libs/tools/client';
import { clientPortCount, type ClusterOptions } from './cluster-options.js';

/** Below the ranges from which outgoing connections and services take free ports, so that a port stays free until it is used. */
const FREE_PORTS = { first: 12_000, end: 20_000 };
const FREE_PORT_TRIES = 32;

interface WantedPort extends Address {
  readonly flag: string;
}

/**
 * Returns one line for each port that cannot be used. The check never shares a port, so it also finds the shared port of
 * another cluster, whose connections the new gateways would otherwise take.
 */
export async function unavailablePorts(options: ClusterOptions): Promise<string[]> {
  const problems: (string | undefined)[] = [];
  // One at a time, because `::` and `0.0.0.0` would collide with each other.
  for (const wanted of await fixedPorts(options)) problems.push(await tryListening(wanted));
  return problems.filter((problem) => problem !== undefined);
}

/** Replaces a shared port of 0 with a free port, because each gateway would otherwise choose its own. */
export async function withSharedPortsChosen(options: ClusterOptions): Promise<ClusterOptions> {
  if (options.sharedPort !== true) return options;
  const addresses = await usableAddresses(options.host);
  const respPort = options.respPort || (await freePort(addresses, [options.httpPort, options.natsPort]));
  const httpPort = options.httpPort || (await freePort(addresses, [respPort, options.natsPort]));
  return { ...options, respPort, httpPort };
}

async function freePort(addresses: readonly ListenAddress[], taken: readonly number[]): Promise<number> {
  for (let tries = 0; tries < FREE_PORT_TRIES; tries++) {
    const port = randomInt(FREE_PORTS.first, FREE_PORTS.end);
    let isFree = !taken.includes(port);
    for (const { host } of addresses) isFree &&= (await tryListening({ host, port, flag: '' })) === undefined;
    if (isFree) return port;
  }
  throw new Error('found no free port to share; check --host, or give --resp-port and --http-port');
}

/** The ports that the processes of the cluster are told to listen on. */
export async function fixedPorts(options: ClusterOptions): Promise<WantedPort[]> {
  const hosts = (await usableAddresses(options.host)).map(({ host }) => host);
  const { respPort, httpPort, sentinelPort, natsPort, natsUrl } = options;
  const wanted: WantedPort[] = [];
  for (let index = 0; index < clientPortCount(options); index++) {
    for (const host of hosts) {
      if (respPort !== 0) wanted.push({ host, port: respPort + index, flag: '--resp-port' });
      if (httpPort !== 0) wanted.push({ host, port: httpPort + index, flag: '--http-port' });
      if (sentinelPort) wanted.push({ host, port: sentinelPort + index, flag: 'sentinel.port' });
    }
  }
  const { clusterPort = 0, storage } = options;
  for (let index = 0; clusterPort !== 0 && index < storage; index++) {
    for (const host of hosts) wanted.push({ host, port: clusterPort + index, flag: '--cluster-port' });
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
  const free = flag === '--cluster-port' || flag === 'sentinel.port' ? '' : ', or 0 for a free one';
  return `port ${port} is in use on ${host}: choose another with ${flag}${free}${reuse}`;
}
