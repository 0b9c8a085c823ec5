/** Holds the settings of an embedded server as JSON. Unlike arguments, it is hidden from the machine's other users. */
export const EMBEDDED_SETTINGS_VARIABLE = 'HYPERCACHE_SETTINGS';

/** The first message from an embedded server to its parent. */
export interface EmbeddedReport {
  readonly host: string;
  readonly port: number;
  readonly url: string;
  readonly httpUrl: string;
  readonly hasDataFolder: boolean;
}

/** A message from the parent. The server sends one {@link EmbeddedOutcome} for each, in order. */
export type EmbeddedRequest =
  | { readonly type: 'clock'; readonly aheadMs: number }
  | { readonly type: 'offline' }
  | { readonly type: 'online' }
  | { readonly type: 'fail'; readonly command: string; readonly error: string; readonly isOnce: boolean }
  | { readonly type: 'delay'; readonly delayMs: number }
  | { readonly type: 'clear' };

export interface EmbeddedOutcome {
  readonly failure?: string;
}
