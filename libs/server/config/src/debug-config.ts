import { LOG_COMPONENTS, LOG_LEVELS, type LogComponent, type LogLevel } from '#libs/foundation/ports';
import { BooleanSetting, ChoiceSetting, TextListSetting } from './setting-types.js';

/** Names that people look for, and the components that log what they mean. */
const ALIASES: Readonly<Record<string, LogComponent>> = { RESP_PROTOCOL: 'RESP_SERVER', BUS: 'EVENT_BUS' };
const NAMES: readonly string[] = [...LOG_COMPONENTS, ...Object.keys(ALIASES)];

/** A troubleshooting switch. While it is on, more is logged, and the `logging` settings stay unchanged. */
export class DebugConfig {
  @BooleanSetting({
    doc: 'Whether `debug.components` log at `debug.level`.',
    env: ['HC_DEBUG'],
    flag: 'debug',
    runtime: true,
  })
  enabled = false;

  @ChoiceSetting({ doc: 'Log level of `debug.components`.', choices: LOG_LEVELS, runtime: true })
  level: LogLevel = 'DEBUG';

  @TextListSetting({
    doc: 'Components to debug. A more verbose level in `logging` still applies.',
    defaultText: 'all',
    pattern: new RegExp(`^(?:${NAMES.join('|')})$`, 'i'),
    allowed: `a list of ${NAMES.join(', ')}`,
    runtime: true,
  })
  components: readonly string[] = [];

  @BooleanSetting({
    doc: 'Whether to log each REST request with its correlation id (component HTTP_API, level DEBUG).',
    runtime: true,
  })
  correlationTracking = false;
}

export interface LogLevels {
  readonly level: LogLevel;
  readonly components: Readonly<Partial<Record<LogComponent, LogLevel>>>;
}

/** Returns the log levels in effect: those of `logging`, made more verbose for the components being debugged. */
export function effectiveLogLevels(logging: LogLevels, debug: DebugConfig): LogLevels {
  if (!debug.enabled) return logging;
  const named = debug.components.map((name) => name.toUpperCase());
  const watched = named.length === 0 ? LOG_COMPONENTS : named.map((name) => ALIASES[name] ?? (name as LogComponent));
  const components = { ...logging.components };
  for (const component of watched) {
    const usual = components[component] ?? logging.level;
    components[component] = LOG_LEVELS.indexOf(usual) > LOG_LEVELS.indexOf(debug.level) ? usual : debug.level;
  }
  return { level: logging.level, components };
}
