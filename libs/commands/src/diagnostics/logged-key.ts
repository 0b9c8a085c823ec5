import { utf8Text } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import { keyIndexes } from '../table/command-keys.js';
import type { CommandRow } from '../table/command-row.js';

/** Log lines show 64 bytes of a key. One more character lets the logger mark the cut. */
const MAX_KEY_BYTES = 68;

/** Returns the start of the request's first key. No other argument may be logged, since it can be a value or a secret. */
export function loggedKey(command: CommandRow, request: Request): string | undefined {
  const indexes = new Int32Array(1);
  if (command.route === 'gateway' || keyIndexes(command, request, indexes) === 0) return undefined;
  const offset = request.offsets[indexes[0]];
  return utf8Text(request.buffer.subarray(offset, offset + Math.min(request.lengths[indexes[0]], MAX_KEY_BYTES)));
}
