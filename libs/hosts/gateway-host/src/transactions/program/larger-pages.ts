/** Each page of a scan costs a script across partitions a round trip. COUNT is a hint, so the gateway raises it. */
import { argumentBytes, argumentIs, type Request, type StorageCommand } from '#libs/commands';
import { encodeCommand, parseInteger } from '#libs/protocol/resp';

/** A page stays well below the 8,000 values that Lua's `unpack` can return. */
const MIN_COUNT = 1_000;
/** The index of the first option, by command. */
const FIRST_OPTIONS: ReadonlyMap<string, number> = new Map([
  ['scan', 2],
  ['hscan', 3],
  ['sscan', 3],
  ['zscan', 3],
]);

/** Returns the request with a larger COUNT, or undefined if it is not a scan. An invalid option stays invalid. */
export function withLargerPages({ name }: StorageCommand, request: Request): Uint8Array | undefined {
  const first = FIRST_OPTIONS.get(name);
  if (first === undefined) return undefined;
  const { buffer, offsets, lengths } = request;
  const words: (Uint8Array | string)[] = Array.from({ length: request.count }, (_, i) => argumentBytes(request, i));
  for (let i = first; i + 1 < request.count; i += isFlag(request, i) ? 1 : 2) {
    const count = argumentIs(request, i, 'count') ? (parseInteger(buffer, offsets[i + 1], lengths[i + 1]) ?? 0) : 0;
    if (count >= 1 && count < MIN_COUNT) words[i + 1] = String(MIN_COUNT);
  }
  // The last COUNT applies.
  return encodeCommand(words.toSpliced(first, 0, 'COUNT', String(MIN_COUNT)));
}

function isFlag(request: Request, index: number): boolean {
  return argumentIs(request, index, 'novalues') || argumentIs(request, index, 'withtype');
}
