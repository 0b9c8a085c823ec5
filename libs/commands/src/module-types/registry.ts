/** The module types, and the names of all value types. */
import type { ModuleFormat } from '#libs/protocol/rdb';
import { BLOOM_MODULE } from '../bloom/index.js';
import { JSON_MODULE } from '../json/index.js';
import { SERIES_MODULE } from '../series/index.js';
import { COUNT_MIN_MODULE } from '../sketches/count-min/index.js';
import { CUCKOO_MODULE } from '../sketches/cuckoo/index.js';
import { DIGEST_MODULE } from '../sketches/t-digest/index.js';
import { TOP_K_MODULE } from '../sketches/top-k/index.js';
import { ACL_CATEGORIES } from '../table/command-row.js';
import type { ModuleType } from './module-type.js';

const SKETCH_MODULES = [CUCKOO_MODULE, COUNT_MIN_MODULE, TOP_K_MODULE, DIGEST_MODULE];

/**
 * | type         | number | command ids  |
 * | ------------ | ------ | ------------ |
 * | Bloom filter | 1      | 1400 to 1419 |
 * | JSON         | 2      | 1420 to 1499 |
 * | time series  | 7      | 2100 to 2149 |
 * | sketches     | 8 to 11 | 2200 to 2299 |
 */
export const MODULE_TYPES: readonly ModuleType[] = [BLOOM_MODULE, JSON_MODULE, SERIES_MODULE, ...SKETCH_MODULES];

/** The version of each built-in module, by its name. MODULE LIST, HELLO and INFO report these. */
export const MODULE_VERSIONS: ReadonlyMap<string, number> = new Map([
  ...MODULE_TYPES.map(({ module }) => [module.name, module.version] as const),
  ['search', 80_000],
]);

export const MODULE_FORMATS: readonly ModuleFormat[] = MODULE_TYPES.map(({ format }) => format);

/** Redis's own ACL categories, followed by those of the modules. */
export const ALL_ACL_CATEGORIES: readonly string[] = [
  ...new Set([...ACL_CATEGORIES, ...MODULE_TYPES.map(({ category }) => category), 'search']),
];

/** The name of each value type, by its code. */
export const TYPE_NAMES: ReadonlyMap<number, string> = new Map<number, string>([
  ...['string', 'hash', 'list', 'set', 'zset', 'stream'].entries(),
  ...MODULE_TYPES.map(({ type, format }) => [type, format.typeName] as const),
]);

/** A later release may have written a type that this one lacks. */
export function typeNameOf(type: number): string {
  return TYPE_NAMES.get(type) ?? 'unknown';
}

/** Returns undefined for a basic type. */
export function moduleTypeOf(type: number): ModuleType | undefined {
  return MODULE_TYPES.find((row) => row.type === type);
}
