/** Positions on Earth, and the 52-bit geohashes under which a sorted set stores them, as Redis defines both. */

export interface Position {
  readonly longitude: number;
  readonly latitude: number;
}

/** The bits per axis. A hash interleaves them, with the longitude's bit first. */
export const AXIS_BITS = 26;
export const MAX_LONGITUDE = 180;
/** The limit of the Web Mercator projection. */
export const MAX_LATITUDE = 85.05112878;
export const EARTH_RADIUS_METERS = 6372797.560856;

const ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz';

export function isValidPosition({ longitude, latitude }: Position): boolean {
  return Math.abs(longitude) <= MAX_LONGITUDE && Math.abs(latitude) <= MAX_LATITUDE;
}

/** Returns the number of the cell that contains a coordinate, on an axis from -`max` to `max` with 2^`bits` cells. */
export function cellOf(coordinate: number, max: number, bits: number): number {
  return Math.floor(((coordinate + max) / (2 * max)) * 2 ** bits);
}

/** Returns the lower edge of a cell. */
export function edgeOf(cell: number, max: number, bits: number): number {
  return -max + (cell / 2 ** bits) * (2 * max);
}

/** The upper edge of an axis is in cell 2^26, so a hash can have 54 bits. It is then rounded, as a score is. */
export function interleave(column: number, row: number): number {
  let high = 0;
  let low = 0;
  for (let bit = 0; bit < 14; bit++) {
    low |= (((column >> bit) & 1) << (2 * bit + 1)) | (((row >> bit) & 1) << (2 * bit));
    high |= (((column >> (bit + 14)) & 1) << (2 * bit + 1)) | (((row >> (bit + 14)) & 1) << (2 * bit));
  }
  return high * 2 ** 28 + low;
}

export function encodePosition({ longitude, latitude }: Position, maxLatitude = MAX_LATITUDE): number {
  return interleave(cellOf(longitude, MAX_LONGITUDE, AXIS_BITS), cellOf(latitude, maxLatitude, AXIS_BITS));
}

/** Returns the center of the hash's cell. A score that is not a hash gives an arbitrary valid position. */
export function decodePosition(hash: number): Position {
  const low = hash >>> 0;
  const high = Math.floor(hash / 2 ** 32) >>> 0;
  let column = 0;
  let row = 0;
  for (let bit = 0; bit < 16; bit++) {
    column += ((low >>> (2 * bit + 1)) & 1) * 2 ** bit + ((high >>> (2 * bit + 1)) & 1) * 2 ** (bit + 16);
    row += ((low >>> (2 * bit)) & 1) * 2 ** bit + ((high >>> (2 * bit)) & 1) * 2 ** (bit + 16);
  }
  return { longitude: centerOf(column, MAX_LONGITUDE), latitude: centerOf(row, MAX_LATITUDE) };
}

/** Returns the standard geohash text, whose latitudes reach to the poles. 52 bits fill ten characters, and Redis adds a 0. */
export function geohashText(position: Position): string {
  const hash = encodePosition(position, 90);
  let text = '';
  for (let i = 1; i <= 10; i++) text += ALPHABET[Math.floor(hash / 2 ** (2 * AXIS_BITS - 5 * i)) % 32];
  return `${text}0`;
}

export function radians(angle: number): number {
  return angle * (Math.PI / 180);
}

/** The great-circle distance, by the haversine formula. */
export function distanceMeters(a: Position, b: Position): number {
  const aLatitude = radians(a.latitude);
  const bLatitude = radians(b.latitude);
  const across = Math.sin((radians(b.longitude) - radians(a.longitude)) / 2);
  if (across === 0) return EARTH_RADIUS_METERS * Math.abs(bLatitude - aLatitude);
  const along = Math.sin((bLatitude - aLatitude) / 2);
  const haversine = along * along + Math.cos(aLatitude) * Math.cos(bLatitude) * across * across;
  return 2 * EARTH_RADIUS_METERS * Math.asin(Math.sqrt(haversine));
}

function centerOf(cell: number, max: number): number {
  return Math.min((edgeOf(cell, max, AXIS_BITS) + edgeOf(cell + 1, max, AXIS_BITS)) / 2, max);
}
