import type { Socket } from 'node:net';
import type { Clock, Logger, Telemetry } from '#libs/foundation/ports';
import type { BrowserPolicy } from './http/browser-policy.js';
import type { RunTool } from './diagnostics/node-tools.js';
import type { RestGateway } from './rest-gateway.js';

/** The dependencies and settings of the REST API, provided by the app. */
export interface RestOptions {
  readonly gateway: RestGateway;
  readonly runTool: RunTool;
  /** The accepted bearer tokens. */
  readonly tokens: readonly string[];
  /** Serves requests without credentials even if the user `default` needs a password (`security.rest_open`). */
  readonly isOpen: boolean;
  /** The commands that `rename-command` has turned off, in lower case. */
  readonly turnedOffCommands?: readonly string[] | undefined;
  /** The maximum value length (`limits.max_value_bytes`). */
  readonly maxValueBytes: number;
  /** The version that the documentation shows. */
  readonly softwareVersion: string;
  readonly browsers: BrowserPolicy;
  /** Whether protected mode refuses this client at the moment. */
  readonly isProtectedFrom?: (socket: Socket) => boolean;
  /** The folder of the built web console. Undefined turns the console off. */
  readonly consoleFolder?: string | undefined;
  /** The address of a trace viewer, with the placeholder `{trace_id}` (`http.trace_url`). */
  readonly traceUrl?: string;
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly logger: Logger;
  /** Returns whether untraced requests are also logged, at DEBUG. The result can change at run time. */
  readonly logsEveryRequest: () => boolean;
}

/** Whether requests need credentials at the moment. The result can change at run time. */
export function requiresLogin({ gateway, tokens, isOpen }: RestOptions): boolean {
  return tokens.length > 0 || (gateway.requiresLogin && !isOpen);
}

/** DI token of {@link RestOptions}. */
export const REST_OPTIONS = Symbol('REST_OPTIONS');

/** First segments of every path of the API. */
export const API_PREFIX = 'api/v1';

/** Whether a request's URL belongs to Upstash's protocol. */
export function isUpstashUrl(url: string): boolean {
  return /^\/upstash(?:[/?]|$)/.test(url);
}

const MIB = 1024 * 1024;

/** The bounds of requests that configuration does not change. */
export const REST_BOUNDS = {
  /** Entries of one batch. */
  maxBatchEntries: 1_000,
  /** Body of a batch. JSON is parsed in one step, which blocks every other client. */
  maxBatchBodyBytes: 8 * MIB,
  /** Body of a store's definition. */
  maxStoreBodyBytes: 64 * 1024,
  /** Body of a change of settings. */
  maxConfigBodyBytes: 64 * 1024,
  /** The part of a command's reply that the command route returns. */
  maxCommandReplyBytes: 256 * 1024,
  /** Levels of nested arrays and objects in a JSON body. */
  maxJsonDepth: 32,
  /** Values in a JSON body. The largest valid batch has about 6,000. */
  maxJsonValues: 20_000,
  /** The same under `/upstash`, whose clients join up to 1,000 commands of any length by themselves. */
  maxUpstashValues: 250_000,
  /** The total size of the replies under `/upstash` that cannot be asked for again, such as popped elements. */
  maxUpstashReplyBytes: 256 * MIB,
  /** Times that a conditional write reads and checks an entry that other clients keep changing. */
  conditionalWriteAttempts: 8,
  /** The total size of the values in a batch's reply. Entries beyond it get their own errors. */
  maxBatchReplyBytes: 16 * MIB,
  /** Operations of one batch that run at the same time. */
  batchConcurrency: 32,
  /** A longer value is not returned as JSON, because base64 makes it even longer. */
  maxJsonValueBytes: 16 * MIB,
  /** Bytes of unfinished bodies over all requests, in multiples of the longest value. */
  bufferedBodiesPerMaxValue: 4,
  /** The lower bound of that limit, however short the longest value is. */
  minBufferedBodyBytes: 64 * MIB,
  /** The longest time to live: 100 years, as for a store's default. */
  maxTtlMs: 3_153_600_000_000,
  /** Characters of a correlation id that a client supplies. */
  maxCorrelationIdChars: 128,
  /** The default number of events in a list. */
  listedEvents: 100,
  /** The keep-alive interval of an idle event stream, so that proxies keep the connection open. */
  heartbeatMs: 15_000,
} as const;
