/** Finds out why a server has closed a plain connection without a reply. */
import { connect } from 'node:tls';
import type { Address } from './address.js';

const PROBE_LIMIT_MS = 3_000;

export const NEEDS_TLS = 'the server speaks TLS';
export const TLS_FLAG_ADVICE = 'add --tls, and --cacert if a private CA signs its certificate';

/** Whether the server answers a TLS handshake. No command or login is sent, and the certificate need not be trusted. */
export function speaksTls({ host, port }: Address): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false });
    const limit = setTimeout(() => end(false), PROBE_LIMIT_MS);
    function end(isTls: boolean): void {
      clearTimeout(limit);
      socket.destroy();
      resolve(isTls);
    }
    socket.once('secureConnect', () => end(true));
    // A server that wants a client certificate may end the handshake with an alert.
    socket.on('error', ({ message }: Error) => end(/\balert\b/.test(message)));
    socket.once('close', () => end(false));
  });
}
