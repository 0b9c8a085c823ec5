/** Validates the flags of `hypercache sanity` and applies their defaults. */
import type { ServerAccess } from '#libs/tools/client';
import { type ConnectionFlags, parseConnection } from '../connection/connection-options.js';
import { parseInteger, UsageError, type IntegerRange } from '../usage-error.js';

export const PRESETS = { clients: '50', increments: '1000', maxLagMs: '1000', monitoringWaitMs: '20000' } as const;
const CLIENTS: IntegerRange = { min: 1, max: 1_000 };
const INCREMENTS: IntegerRange = { min: 1, max: 1_000_000 };
/** Below the time that the client waits for a reply. */
const LAG_MS: IntegerRange = { min: 1, max: 8_000 };
const WAIT_MS: IntegerRange = { min: 0, max: 600_000 };

/** The flags as they were typed. */
export type SanityFlags = ConnectionFlags & {
  readonly [Name in keyof typeof PRESETS | 'writeMarkers' | 'verifyMarkers' | 'jaeger' | 'prometheus']?: string;
} & { readonly json?: boolean };

export interface SanityOptions extends ServerAccess {
  readonly clients: number;
  readonly increments: number;
  readonly maxLagMs: number;
  readonly jaeger: URL | undefined;
  readonly prometheus: URL | undefined;
  /** How long spans and samples may take to arrive. */
  readonly monitoringWaitMs: number;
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
  const monitoringWaitMs =
    parseInteger('--monitoring-wait-ms', flags.monitoringWaitMs ?? PRESETS.monitoringWaitMs, WAIT_MS, problems) ?? 0;
  const jaeger = parseUrl('--jaeger', flags.jaeger, 'http://localhost:16686', problems);
  const prometheus = parseUrl('--prometheus', flags.prometheus, 'http://localhost:9090', problems);
  if (clients === undefined || increments === undefined || maxLagMs === undefined || problems.length > 0)
    throw new UsageError(problems);
  const { writeMarkers, verifyMarkers } = flags;
  const monitoring = { jaeger, prometheus, monitoringWaitMs };
  return {
    ...connection,
    ...monitoring,
    clients,
    increments,
    maxLagMs,
    writeMarkers,
    verifyMarkers,
    isJson: flags.json === true,
  };
}

/** The problem does not repeat the text, which may have a password. */
function parseUrl(flag: string, text: string | undefined, example: string, problems: string[]): URL | undefined {
  if (text === undefined) return undefined;
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text);
  problems.push(`${flag}: allowed is an http or https address such as ${example}`);
  return undefined;
}
