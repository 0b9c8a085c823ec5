/** Redis's `client-output-buffer-limit`, which is one setting for each class of clients. */
import { BOUNDS, CLIENT_CLASSES, OUTPUT_LIMIT_PATHS, parseClassLimits } from '#libs/foundation/kernel';
import { SettingRefusal } from './redis-settings.js';

export const OUTPUT_LIMIT = 'client-output-buffer-limit';

const DEFAULTS = { normal: '0 0 0', slave: '0 0 0', pubsub: `${BOUNDS.maxSubscriberOutputBytes} 0 0` };

/** No client has the class `slave`, so its limit is kept as an ignored directive. */
export function outputLimitValue(values: ReadonlyMap<string, string>): string {
  const limitOf = (name: keyof typeof DEFAULTS): string =>
    values.get(name === 'slave' ? OUTPUT_LIMIT : OUTPUT_LIMIT_PATHS[name]) || DEFAULTS[name];
  return CLIENT_CLASSES.map((name) => `${name} ${limitOf(name)}`).join(' ');
}

/** Returns the new values by the paths of their settings, and that of the class `slave` by the directive's name. */
export function outputLimitParts(value: string, isReset: boolean): (readonly [string, string])[] | SettingRefusal {
  const limits = isReset ? CLIENT_CLASSES.map((name) => [name, value] as const) : parseClassLimits(value);
  if (limits === undefined)
    return new SettingRefusal(
      'use groups of a class (normal, replica or pubsub), a hard limit, a soft limit and seconds',
    );
  return [...limits].map(([name, limit]) => [name === 'slave' ? OUTPUT_LIMIT : OUTPUT_LIMIT_PATHS[name], limit]);
}
