/** Validates the flags of `hypercache sanity` and applies their defaults. */
import { parseConnection, type Connection, type ConnectionFlags } from '../connection/connection-options.js';
import { parseInteger, UsageError, type IntegerRange } from '../usage-error.js';

export const PRESETS = { clients: '50', increments: '1000', maxLagMs: '1000' } as const;
const CLIENTS: IntegerRange = { min: 1, max: 1_000 };
const INCREMENTS: IntegerRange = { min: 1, max: 1_000_000 };
/** Below the time that the client waits for a reply. */
const LAG_MS: IntegerRange = { min: 1, max: 8_000 };

/** The flags as they were typed. */
export type SanityFlags = ConnectionFlags & {
  readonly [Name in keyof typeof PRESETS | 'writeMarkers' | 'verifyMarkers']?: string;
} & { readonly json?: boolean };

export interface SanityOptions extends Connection {
  readonly clients: number;
  readonly increments: number;
  readonly maxLagMs: number;
  /** The paths of marker files. */
  readonly writeMarkers: string | undefined;
  readonly verifyMarkers: string | undefined;
  readonly isJson: boolean;
}

/** Throws a UsageError if a flag is invalid. */
export async function parseSanityOptions(flags: SanityFlags, env: NodeJS.ProcessEnv): Promise<SanityOptions> {
  const connection = await parseConnection(flags, env);
  const problems: string[] = [];
  const clients = parseInteger('--clients', flags.clients ?? PRESETS.clients, CLIENTS, problems);
  const increments = parseInteger('--increments', flags.increments ?? PRESETS.increments, INCREMENTS, problems);
  const maxLagMs = parseInteger('--max-lag-ms', flags.maxLagMs ?? PRESETS.maxLagMs, LAG_MS, problems);
  if (clients === undefined || increments === undefined || maxLagMs === undefined) throw new UsageError(problems);
  const { writeMarkers, verifyMarkers } = flags;
  return { ...connection, clients, increments, maxLagMs, writeMarkers, verifyMarkers, isJson: flags.json === true };
}
