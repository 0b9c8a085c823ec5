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
