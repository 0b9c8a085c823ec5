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
  // An invalid value adds a problem, so its placeholder is never used.
  const integer = (flag: string, name: keyof typeof PRESETS, range: IntegerRange): number =>
    parseInteger(flag, flags[name] ?? PRESETS[name], range, problems) ?? 0;
  const options = {
    ...connection,
    clients: integer('--clients', 'clients', CLIENTS),
    increments: integer('--increments', 'increments', INCREMENTS),
    maxLagMs: integer('--max-lag-ms', 'maxLagMs', LAG_MS),
    monitoringWaitMs: integer('--monitoring-wait-ms', 'monitoringWaitMs', WAIT_MS),
    jaeger: parseUrl('--jaeger', flags.jaeger, 'http://localhost:16686', problems),
    prometheus: parseUrl('--prometheus', flags.prometheus, 'http://localhost:9090', problems),
    writeMarkers: flags.writeMarkers,
    verifyMarkers: flags.verifyMarkers,
    isJson: flags.json === true,
  };
  if (problems.length > 0) throw new UsageError(problems);
  return options;
}

/** The problem does not repeat the text, which may have a password. */
function parseUrl(flag: string, text: string | undefined, example: string, problems: string[]): URL | undefined {
  if (text === undefined) return undefined;
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text);
  problems.push(`${flag}: allowed is an http or https address such as ${example}`);
  return undefined;
}
