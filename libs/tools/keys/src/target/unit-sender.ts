import type { RespValue } from '#libs/protocol/resp';
import type { Place, Unit } from '#libs/tools/client';

/** Sends writes as `Connection.run` does. The first argument of each command is its only key. */
export interface UnitSender {
  run(units: readonly Unit[], place: Place): Promise<RespValue[][]>;
}

/** Returns how many of the first units have at most `bytes` together. */
export function countWithin(units: readonly Unit[], bytes: number): number {
  let leftBytes = bytes;
  const end = units.findIndex((unit) => (leftBytes -= unit.flat().reduce((sum, word) => sum + word.length, 0)) < 0);
  return end < 0 ? units.length : end;
}
