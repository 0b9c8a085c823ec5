import { parseNumber } from '../values.js';

export type Point = readonly [longitude: number, latitude: number];

/** The radius that Redis's geo commands use. */
const EARTH_RADIUS_METERS = 6_372_797.560856;
const MAX_LATITUDE = 85.05112878;
const RADIANS = Math.PI / 180;
export const METERS_PER_DEGREE = EARTH_RADIUS_METERS * RADIANS;
export const METERS_PER_UNIT = { M: 1, KM: 1000, MI: 1609.34, FT: 0.3048 } as const;

/** Parses `longitude,latitude`. */
export function parsePoint(text: string): Point | undefined {
  const [longitude = NaN, latitude = NaN, ...rest] = text.trim().split(/[ ,]+/, 3).map(parseNumber);
  const isValid = rest.length === 0 && Math.abs(longitude) <= 180 && Math.abs(latitude) <= MAX_LATITUDE;
  return isValid ? [longitude, latitude] : undefined;
}

export function metersBetween(a: Point, b: Point): number {
  const across = Math.sin(((a[0] - b[0]) * RADIANS) / 2) ** 2 * Math.cos(a[1] * RADIANS) * Math.cos(b[1] * RADIANS);
  const along = Math.sin(((a[1] - b[1]) * RADIANS) / 2) ** 2;
  return 2 * EARTH_RADIUS_METERS * Math.asin(Math.min(1, Math.sqrt(across + along)));
}
