/**
 * The circle or box of a search, and the ranges of scores that cover it. Cells are chosen and visited as in Redis, so that
 * an unsorted result has the same order.
 */
import {
  AXIS_BITS,
  cellOf,
  distanceMeters,
  EARTH_RADIUS_METERS,
  edgeOf,
  interleave,
  MAX_LATITUDE,
  MAX_LONGITUDE,
  type Position,
  radians,
} from './positions.js';

export interface SearchArea {
  readonly center: Position;
  readonly isBox: boolean;
  /** In meters. Both are the radius of a circle. */
  readonly halfWidth: number;
  readonly halfHeight: number;
}

/** Half the length of the equator in the Web Mercator projection. */
const MERCATOR_METERS = 20037726.37;
/** The center's cell and its neighbors, as steps to the east and to the north. */
const NEIGHBORS = [
  [0, 0],
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
] as const;

/** Returns the distance from the center in meters, or undefined if the position is outside the area. */
export function distanceWithin(
  { center, isBox, halfWidth, halfHeight }: SearchArea,
  position: Position,
): number | undefined {
  const distance = distanceMeters(center, position);
  if (!isBox) return distance > halfWidth ? undefined : distance;
  const corner = { longitude: center.longitude, latitude: position.latitude };
  return distanceMeters(center, corner) > halfHeight || distanceMeters(position, corner) > halfWidth
    ? undefined
    : distance;
}

/** Returns up to nine ranges of scores. Each includes its start and excludes its end. */
export function coveringRanges(area: SearchArea): (readonly [number, number])[] {
  const { longitude, latitude } = area.center;
  const height = area.halfHeight / EARTH_RADIUS_METERS / radians(1);
  const widestLatitude = latitude < 0 ? latitude - height : latitude + height;
  const width = area.halfWidth / EARTH_RADIUS_METERS / Math.cos(radians(widestLatitude)) / radians(1);
  const columns: Axis = { center: longitude, reach: width, max: MAX_LONGITUDE };
  const rows: Axis = { center: latitude, reach: height, max: MAX_LATITUDE };
  let bits = bitsFor(area);
  if (bits > 1 && !(isCovered(columns, bits) && isCovered(rows, bits))) bits--;
  const scale = 4 ** (AXIS_BITS - bits);
  const hashes = NEIGHBORS.filter(([east, north]) => isNeeded(columns, bits, east) && isNeeded(rows, bits, north)).map(
    ([east, north]) => interleave(neighborOf(columns, bits, east), neighborOf(rows, bits, north)),
  );
  return [...new Set(hashes)].map((hash) => [hash * scale, (hash + 1) * scale]);
}

/** The area's extent on one axis, in degrees. */
interface Axis {
  readonly center: number;
  readonly reach: number;
  readonly max: number;
}

/** Returns the bits per axis at which a cell is about as large as the area. Cells are narrower near the poles. */
function bitsFor({ center, isBox, halfWidth, halfHeight }: SearchArea): number {
  const radius = isBox ? Math.hypot(halfWidth, halfHeight) : halfWidth;
  if (radius === 0) return AXIS_BITS;
  let bits = -1;
  for (let reach = radius; reach < MERCATOR_METERS; reach *= 2) bits++;
  if (Math.abs(center.latitude) > 66) bits--;
  if (Math.abs(center.latitude) > 80) bits--;
  return Math.min(Math.max(bits, 1), AXIS_BITS);
}

/** The axis wraps around. */
function neighborOf({ center, max }: Axis, bits: number, step: number): number {
  const cell = cellOf(center, max, bits);
  return step === 0 ? cell : (cell + step) & (2 ** bits - 1);
}

function isCovered(axis: Axis, bits: number): boolean {
  const { center, reach, max } = axis;
  return (
    edgeOf(neighborOf(axis, bits, 1) + 1, max, bits) >= center + reach &&
    edgeOf(neighborOf(axis, bits, -1), max, bits) <= center - reach
  );
}

/** A neighbor is not needed if the center's cell already extends beyond the area on that side. */
function isNeeded({ center, reach, max }: Axis, bits: number, step: number): boolean {
  if (step === 0 || bits < 2) return true;
  const cell = cellOf(center, max, bits);
  return step < 0 ? edgeOf(cell, max, bits) >= center - reach : edgeOf(cell + 1, max, bits) <= center + reach;
}
