import type { ConnectionOptions } from 'node:tls';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Where a server is, and how to log in. */
export interface ServerAccess {
  /** At least one. */
  readonly gateways: readonly Address[];
  readonly user: string | undefined;
  readonly password: string | undefined;
  /** Undefined for plain TCP. */
  readonly tls: ConnectionOptions | undefined;
}

export function addressText({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
