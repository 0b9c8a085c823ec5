import type { RespClient } from '#libs/tools/client';
import type { Connect } from './gateway-discovery.js';
import type { SanityOptions } from './sanity-options.js';

export interface CheckContext {
  readonly options: SanityOptions;
  /** Opens a connection that is closed after the last check. */
  readonly connect: Connect;
  /** One connection per gateway, set by the first check. */
  gateways: readonly RespClient[];
}

export interface Check {
  readonly name: string;
  /** Returns a summary of what the check saw, or throws an error that says what is wrong. */
  readonly run: (context: CheckContext) => Promise<string>;
}
