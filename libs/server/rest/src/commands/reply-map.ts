import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';

/** Returns the fields of a RESP3 map whose names are bulk strings. */
export function replyMap(map: RespValue): ReadonlyMap<string, RespValue> {
  const pairs = map as readonly (readonly [Uint8Array, RespValue])[];
  return new Map(pairs.map(([name, value]) => [utf8Text(name), value]));
}
