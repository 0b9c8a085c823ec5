/**
 * Opens further connections to the servers that a connection knows. Servers announce each other by IP address, and their
 * certificates are checked against the configured host name. The client library keeps that name only within one connection.
 */
import { isIP } from 'node:net';
import { connect, type NatsConnection, type NodeConnectionOptions } from '@nats-io/transport-node';
import { serverList } from './client-internals.js';

/** The library names only the servers that are announced in a handshake, and not those that join later. */
export function nameAnnouncedServers(connection: NatsConnection): void {
  const list = serverList(connection);
  for (const server of list.getServers()) if (server.gossiped) server.tlsName ||= list.tlsName;
}

/** Connects to one server of the list of `known`. Resolves with undefined if that fails. */
export async function connectToListed(
  known: NatsConnection,
  address: string,
  client: NodeConnectionOptions,
): Promise<NatsConnection | undefined> {
  const { hostname = '', tlsName = '' } = known.getServers().find(({ listen }) => listen === address) ?? {};
  const tls: NodeConnectionOptions['tls'] & { servername?: string } = { ...client.tls, servername: tlsName };
  const needsName = tlsName !== '' && isIP(hostname.replace(/^\[|\]$/g, '')) !== 0;
  const connection = await connect({ ...client, servers: [address], ...(needsName && { tls }) }).catch(() => undefined);
  // The library reads this object again when it reconnects, possibly to a server with another name.
  delete tls.servername;
  return connection;
}

/** Gives a new connection the servers of the one that it replaces, with their names. */
export function inheritServers(next: NatsConnection, old: NatsConnection): void {
  const [own, earlier] = [serverList(next), serverList(old)];
  const names = new Map(earlier.getServers().map(({ listen, tlsName }) => [listen, tlsName]));
  own.tlsName ||= earlier.tlsName;
  nameAnnouncedServers(next);
  next.setServers([...new Set([...own.getServers().map(({ listen }) => listen), ...names.keys()])]);
  for (const server of own.getServers()) server.tlsName ||= names.get(server.listen) ?? '';
}
