/** Positions, units and distances in requests and replies. */
import { errorText } from '#libs/foundation/kernel';
import { formatScore, parseDouble, type ReplyWriter } from '#libs/protocol/resp';
import { argumentIs, type Request } from '../arguments/request.js';
import { isValidPosition, type Position } from './positions.js';

export const UNKNOWN_UNIT = 'ERR unsupported unit provided. please use M, KM, FT, MI';

const UNITS = Object.entries({ m: 1, km: 1000, ft: 0.3048, mi: 1609.34 });

export function doubleArgument(request: Request, index: number): number | undefined {
  return parseDouble(request.buffer, request.offsets[index], request.lengths[index]);
}

/** Returns the unit's length in meters. */
export function unitArgument(request: Request, index: number): number | undefined {
  return UNITS.find(([name]) => argumentIs(request, index, name))?.[1];
}

/** Returns the longitude and latitude in two arguments, or the text of an error. */
export function positionArgument(request: Request, index: number): Position | string {
  const longitude = doubleArgument(request, index);
  const latitude = doubleArgument(request, index + 1);
  if (longitude === undefined || latitude === undefined) return errorText('NOT_A_FLOAT');
  if (isValidPosition({ longitude, latitude })) return { longitude, latitude };
  return `ERR invalid longitude,latitude pair ${sixDecimals(longitude)},${sixDecimals(latitude)}`;
}

export function replyPosition(reply: ReplyWriter, { longitude, latitude }: Position): void {
  reply.arrayHeader(2);
  for (const coordinate of [longitude, latitude]) reply.double(coordinate.toFixed(17).replace(/\.?0+$/, ''));
}

export function replyDistance(reply: ReplyWriter, distance: number): void {
  reply.bulkText(distance.toFixed(4));
}

function sixDecimals(value: number): string {
  if (!Number.isFinite(value)) return formatScore(value);
  return Math.abs(value) < 1e21 ? value.toFixed(6) : `${BigInt(value)}.000000`;
}
