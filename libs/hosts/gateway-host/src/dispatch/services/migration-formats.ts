/** Chooses the encodings for the target of MIGRATE, by its reply to `INFO server`. */
import type { ServerFormats } from '#libs/protocol/rdb';

/** Returns undefined for HyperCache, which reads the payloads of DUMP without loss. */
export function formatsOfServer(info: string): ServerFormats | undefined {
  if (/^hypercache_version:/m.test(info)) return undefined;
  const isAtLeast = (name: string, major: number, minor: number): boolean => {
    const [, first, second] = (new RegExp(`^${name}_version:(\\d+)\\.(\\d+)`, 'm').exec(info) ?? []).map(Number);
    return first > major || (first === major && second >= minor);
  };
  // Valkey also reports a `redis_version`, which is always 7.2.
  return {
    listpacks: isAtLeast('redis', 8, 8) || isAtLeast('valkey', 9, 1) ? '8.8' : '7.0',
    fieldExpiries: isAtLeast('valkey', 9, 0) ? 'valkey' : isAtLeast('redis', 7, 4) ? 'redis' : undefined,
    hasProducers: isAtLeast('redis', 8, 6),
  };
}
