import { pino, type DestinationStream, type Logger as Pino } from 'pino';
import {
  LOG_COMPONENTS,
  LOG_LEVELS,
  type LogComponent,
  type LogFields,
  type Logger,
  type LogLevel,
} from '#libs/foundation/ports';
import { keyText } from './key-text.js';
import { type DroppedLines, LineLimiter } from './line-limiter.js';
import { safeDetails, safeError, safeText } from './redaction.js';
import { StandardOutput } from './standard-output.js';

export interface LoggerOptions {
  readonly level: LogLevel;
  readonly componentLevels?: Readonly<Partial<Record<LogComponent, LogLevel>>>;
  /** Default: {@link StandardOutput}. */
  readonly destination?: DestinationStream;
  /** The file that the default destination appends to. */
  readonly file?: string | undefined;
  readonly bindings: { readonly nodeId: string };
}

/** Maps the port's levels to pino's built-in ones, which keeps pino's level numbers and fast path. */
const PINO_METHODS = { ERROR: 'error', WARN: 'warn', INFO: 'info', DEBUG: 'debug', TRACE: 'trace' } as const;

const RANKS = Object.fromEntries(LOG_LEVELS.map((level, rank) => [level, rank])) as Record<LogLevel, number>;

/**
 * Writes JSON lines through pino. This class filters by per-component levels, which can change at run time; pino only
 * writes. Field names are those of {@link LogFields}, except that `durationMs` becomes `"duration":"2.3ms"`, and
 * the `nodeId` of another member becomes `details.target`. DEBUG and TRACE lines are rate-limited.
 */
export class PinoLogger implements Logger {
  /** If false, the field `key` is left out of every line. */
  includesKeys = true;
  private readonly componentLevels: Record<LogComponent, LogLevel>;
  private readonly limiter = new LineLimiter(Infinity, (lines) => this.reportDropped(lines));

  constructor(
    private readonly sink: Pino,
    private readonly nodeId: string,
    level: LogLevel,
    componentLevels: Readonly<Partial<Record<LogComponent, LogLevel>>>,
  ) {
    const levels = LOG_COMPONENTS.map((component) => [component, componentLevels[component] ?? level]);
    this.componentLevels = Object.fromEntries(levels) as Record<LogComponent, LogLevel>;
  }

  isEnabled(level: LogLevel, component: LogComponent): boolean {
    return RANKS[level] <= RANKS[this.componentLevels[component]];
  }

  log(level: LogLevel, component: LogComponent, message: string, fields?: LogFields): void {
    if (!this.isEnabled(level, component)) return;
    if (RANKS[level] >= RANKS.DEBUG && !this.limiter.take(level, component)) return;
    this.sink[PINO_METHODS[level]](this.line(component, fields), safeText(message));
  }

  /** Replaces all levels, effective from the next line. `level` applies to components without a level of their own. */
  setLevels(level: LogLevel, componentLevels: Readonly<Partial<Record<LogComponent, LogLevel>>>): void {
    for (const component of LOG_COMPONENTS) this.componentLevels[component] = componentLevels[component] ?? level;
  }

  /** Sets how many DEBUG lines, and how many TRACE lines, each component may write per second. */
  setLineLimit(linesPerSecond: number): void {
    this.limiter.linesPerSecond = linesPerSecond;
  }

  levels(): Readonly<Record<LogComponent, LogLevel>> {
    return { ...this.componentLevels };
  }

  /** Resolves when everything logged so far has been handed to the operating system. */
  flush(): Promise<void> {
    this.limiter.endWindow();
    return new Promise((resolve, reject) => this.sink.flush((error) => (error ? reject(error) : resolve())));
  }

  /** Ignores the component's level, which may have been lowered since the lines were dropped. */
  private reportDropped({ level, component, dropped }: DroppedLines): void {
    const message = `${dropped} ${level} lines were dropped: raise debug.max_lines_per_second to see them`;
    this.sink.warn(this.line(component, { details: { level, dropped } }), message);
  }

  /** pino omits undefined fields. */
  private line(component: LogComponent, fields: LogFields = {}): Record<string, unknown> {
    const isAboutOther = fields.nodeId !== undefined && fields.nodeId !== this.nodeId;
    const details = isAboutOther ? { target: fields.nodeId, ...fields.details } : fields.details;
    return {
      component,
      correlationId: fields.correlationId,
      operation: fields.operation,
      key: fields.key === undefined || !this.includesKeys ? undefined : keyText(fields.key),
      nodeId: this.nodeId,
      duration: fields.durationMs === undefined ? undefined : durationText(fields.durationMs),
      success: fields.success,
      traceId: fields.traceId,
      spanId: fields.spanId,
      error: fields.error === undefined ? undefined : safeError(fields.error),
      details: details === undefined ? undefined : safeDetails(details),
    };
  }
}

export function createLogger(options: LoggerOptions): PinoLogger {
  const sink = pino(
    {
      base: null,
      level: 'trace',
      messageKey: 'message',
      timestamp: () => `,"timestamp":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label.toUpperCase() }) },
    },
    options.destination ?? new StandardOutput(options.file),
  );
  return new PinoLogger(sink, options.bindings.nodeId, options.level, options.componentLevels ?? {});
}

/** Formats a duration like `2.3ms`. Below 0.1 ms it uses three decimals, because one would show nothing. */
function durationText(durationMs: number): string {
  return `${durationMs.toFixed(durationMs > 0 && durationMs < 0.1 ? 3 : 1)}ms`;
}
