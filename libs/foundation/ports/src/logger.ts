/** The component names used in log lines and in per-component level settings. */
export const LOG_COMPONENTS = [
  'RESP_SERVER',
  'HTTP_API',
  'MEMBERSHIP',
  'EVENT_BUS',
  'STORAGE_ENGINE',
  'PERSISTENCE',
  'HASH_RING',
  'RAFT',
  'REPLICATION',
  'GATEWAY',
  'COORDINATOR',
  'LIFECYCLE',
] as const;
export type LogComponent = (typeof LOG_COMPONENTS)[number];

export const LOG_LEVELS = ['ERROR', 'WARN', 'INFO', 'DEBUG', 'TRACE'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** The fields that a log line may carry. */
export interface LogFields {
  readonly correlationId?: string;
  readonly operation?: string;
  readonly key?: string | undefined;
  /** The member that the line is about. The line's own `nodeId` always names the process that logs. */
  readonly nodeId?: string;
  readonly durationMs?: number;
  readonly success?: boolean;
  readonly traceId?: string | undefined;
  readonly spanId?: string;
  readonly error?: unknown;
  /** Additional context for the line. */
  readonly details?: Readonly<Record<string, unknown>>;
}

export interface Logger {
  /** A cheap check to make before building the fields of a line. */
  isEnabled(level: LogLevel, component: LogComponent): boolean;
  log(level: LogLevel, component: LogComponent, message: string, fields?: LogFields): void;
}

/** Whether a gateway, a primary or a replica with these levels logs each operation, and so needs its correlation id. */
export function logsOperations(logger: Logger): boolean {
  return (
    logger.isEnabled('DEBUG', 'GATEWAY') ||
    logger.isEnabled('DEBUG', 'STORAGE_ENGINE') ||
    logger.isEnabled('DEBUG', 'REPLICATION')
  );
}
