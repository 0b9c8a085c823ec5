import { effectiveLogLevels, type HyperCacheConfig, type RuntimeConfig } from '#libs/server/config';
import type { PinoLogger } from '#libs/adapters/logger-pino';
import type { ManagedTelemetry } from '#libs/adapters/telemetry-otel';

/** Applies setting changes that all services share. Hosts and listeners apply their own in their modules. */
export function followSettings(settings: RuntimeConfig, logger: PinoLogger, telemetry: ManagedTelemetry): void {
  logger.setLineLimit(settings.current.debug.maxLinesPerSecond);
  logger.includesKeys = logsKeys(settings.current);
  settings.onChange(({ logging, debug, tracing }) => {
    const { level, components } = effectiveLogLevels(logging, debug);
    logger.setLevels(level, components);
    logger.setLineLimit(debug.maxLinesPerSecond);
    logger.includesKeys = logsKeys(settings.current);
    telemetry.setSamplesPerSecond(tracing.samplesPerSecond);
    const changed = Object.fromEntries(settings.overrides.map(({ path, value }) => [path, value]));
    logger.log('INFO', 'LIFECYCLE', 'settings changed at run time', { details: { settings: changed } });
    for (const line of settings.rejected) logger.log('WARN', 'LIFECYCLE', `a changed setting is not followed: ${line}`);
  });
}

/** An explicit `logging.include_keys` also applies in debug mode. */
function logsKeys({ logging, debug, origin }: HyperCacheConfig): boolean {
  return origin.values.has('logging.include_keys') ? logging.includeKeys : debug.enabled;
}
