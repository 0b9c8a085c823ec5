import { latin1Text } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentText, type Request } from '../arguments/request.js';
import { doubleArgument } from '../geo/geo-values.js';
import { MAX_TIME, refuseTsdb } from './series-type.js';

/** No label, filter or key is longer, so a longer word need not become a string. */
const MAX_WORD_BYTES = 1024 * 1024;

/** Reads a request's arguments in turn. After the last one, texts are empty. An invalid word is refused with `problem`. */
export class WordReader {
  constructor(
    readonly request: Request,
    public index: number,
  ) {}

  get hasMore(): boolean {
    return this.index < this.request.count;
  }

  /** The start of the next word, which stays unread. */
  peek(): string {
    return this.hasMore ? argumentText(this.request, this.index) : '';
  }

  /** Returns the next word in lower case. */
  keyword(): string {
    const word = this.peek().toLowerCase();
    this.index++;
    return word;
  }

  text(): string {
    return this.hasMore ? textAt(this.request, this.index++) : '';
  }

  /** Returns the next word if it is an integer, and otherwise leaves it unread. Larger numbers count as MAX_TIME. */
  optionalInteger(): number | undefined {
    const number = this.hasMore ? integerArgument(this.request, this.index) : undefined;
    if (number !== undefined) this.index++;
    return number && Math.min(number, MAX_TIME);
  }

  integer(problem: string): number {
    return this.optionalInteger() ?? refuseTsdb(problem);
  }

  double(problem: string): number {
    return (this.hasMore ? doubleArgument(this.request, this.index++) : undefined) ?? refuseTsdb(problem);
  }
}

/** Returns a whole argument, with one character for each byte. */
export function textAt({ buffer, offsets, lengths }: Request, index: number): string {
  if (lengths[index] > MAX_WORD_BYTES) refuseTsdb(`an argument has at most ${MAX_WORD_BYTES} bytes`);
  return latin1Text(buffer, offsets[index], lengths[index]);
}
