import { LOG_LEVELS, type LogComponent, type LogFields, type Logger, type LogLevel } from '#libs/foundation/ports';

export interface LogLine {
  readonly level: LogLevel;
  readonly component: LogComponent;
  readonly message: string;
  readonly fields: LogFields | undefined;
}

/** A logger that records every line that it is given. */
export class CollectingLogger implements Logger {
  readonly lines: LogLine[] = [];
  /** The levels that `isEnabled` reports. At DEBUG and TRACE, hosts log each operation. */
  level: LogLevel = 'INFO';
  components: Partial<Record<LogComponent, LogLevel>> = {};

  isEnabled(level: LogLevel, component: LogComponent): boolean {
    return LOG_LEVELS.indexOf(level) <= LOG_LEVELS.indexOf(this.components[component] ?? this.level);
  }

  log(level: LogLevel, component: LogComponent, message: string, fields?: LogFields): void {
    this.lines.push({ level, component, message, fields });
  }

  matching(text: RegExp): readonly LogLine[] {
    return this.lines.filter((line) => text.test(line.message));
  }
}
