import { connect, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions, TLSSocket } from 'node:tls';
import { type Address, addressText, type ServerAccess } from './address.js';
import { NEEDS_TLS, speaksTls, TLS_FLAG_ADVICE } from './speaks-tls.js';
import type { Server } from './connection.js';

const CONNECT_LIMIT_MS = 5_000;

/** Each new connection goes to the next address, so that a reconnect leaves a gateway that has failed. */
export function tcpServer({ gateways, user, password, tls }: ServerAccess, tlsAdvice = TLS_FLAG_ADVICE): Server {
  let next = 0;
  let connected: Address | undefined;
  async function connectToAny(): Promise<Socket> {
    for (let left = gateways.length; ; left--) {
      try {
        const address = gateways[next++ % gateways.length];
        const socket = dial(address, tls);
        await whenConnected(socket);
        connected = address;
        return socket;
      } catch (error) {
        if (left === 1) throw error;
      }
    }
  }
  async function tlsProblem(): Promise<string | undefined> {
    const needsTls = tls === undefined && connected !== undefined && (await speaksTls(connected));
    return needsTls ? `${NEEDS_TLS}: ${tlsAdvice}` : undefined;
  }
  return {
    name: gateways.map(addressText).join(','),
    connect: connectToAny,
    tlsProblem,
    user,
    password,
    secureContext: tls?.secureContext,
  };
}

export function dial({ host, port }: Address, tls: ConnectionOptions | undefined): Socket {
  return (tls === undefined ? connect(port, host) : connectTls(port, host, tls)).setNoDelay();
}

export function whenConnected(socket: Socket): Promise<void> {
  const giveUp = (): void => void socket.destroy(new Error(`no connection within ${CONNECT_LIMIT_MS / 1000} s`));
  const limit = setTimeout(giveUp, CONNECT_LIMIT_MS);
  return new Promise<void>((resolve, reject) => {
    socket.once('error', reject).once('close', () => reject(new Error('the connection was closed')));
    socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', resolve);
  }).finally(() => clearTimeout(limit));
}
