/** The body of a request that adds, changes or removes elements of a collection. */
import type { RespValue } from '#libs/protocol/resp';
import { IsIn, IsInt, IsOptional, Max, Min } from '#libs/server/validation';
import { textOfBytes } from '../batch/batch-text.js';
import { ArgumentsBody } from '../commands/arguments-body.js';
import { OptionalBoolean, OptionalText } from '../http/optional-fields.js';

/** Each of these has exactly one key, as its first argument, and replies with a single value. */
export const EDIT_COMMANDS = 'HSET HSETEX HDEL LPUSH RPUSH LSET LREM SADD SREM ZADD ZREM XADD XDEL'.split(' ');

const MAX_INDEX = 2 ** 32 - 1;
const INDEX = { message: `an integer from 0 to ${MAX_INDEX}` };

export class CollectionEditBody extends ArgumentsBody {
  @IsIn(EDIT_COMMANDS, { message: EDIT_COMMANDS.join(', ') })
  command!: string;

  /** Whether the key must exist, or must not. */
  @OptionalBoolean()
  exists?: boolean | null;

  /** The value or score that the element must have. */
  @OptionalText({ message: 'a text' })
  expected?: string | null;

  /** For LREM: the only element that may be removed. */
  @IsOptional()
  @IsInt(INDEX)
  @Min(0, INDEX)
  @Max(MAX_INDEX, INDEX)
  index?: number | null;
}

/** JSON has no infinity, so an infinite score is written as text. */
export function editResult(reply: RespValue): string | number | null {
  if (reply instanceof Uint8Array) return textOfBytes(reply).value;
  if (typeof reply === 'number') return Number.isFinite(reply) ? reply : reply > 0 ? 'inf' : '-inf';
  return reply === null ? null : String(reply);
}
