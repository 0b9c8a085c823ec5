/** The options with which HISTORY-SCAN and UNDO select changes, and which they pass on to the storage nodes. */
import { type ChangeFilter, namesAuthor, parseTime } from '#libs/data/history';
import { errorText, latin1Text } from '#libs/foundation/kernel';
import { argumentText, type Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { patternError } from '../generic/pattern-argument.js';
import type { Use } from '../table/request-uses.js';
import { NO_TIME } from './no-history.js';

const AUTHOR_OPTIONS = ['user', 'addr', 'name'] as const;
export const FILTER_OPTIONS = ['from', 'until', ...AUTHOR_OPTIONS] as const;
/** The other options have a value. */
const SWITCHES: readonly string[] = ['dryrun', 'named', 'own', 'whole', 'key-by-key', 'force', 'details', 'found'];

export const NO_AUTHORS = 'NOPERM filtering by author needs the right to run CLIENT LIST';

export const AUTHOR_ARGUMENTS = [
  { name: 'username', type: 'string', token: 'USER', optional: true },
  { name: 'ip[:port]', type: 'string', token: 'ADDR', optional: true },
  { name: 'client-name', type: 'string', token: 'NAME', optional: true },
] as const;

export class ChangeOptions {
  /** Whether an option is unknown, is repeated or lacks its value. */
  readonly isMalformed: boolean = false;
  /** The index of each option's value. */
  private readonly indexes = new Map<string, number>();
  private readonly values = new Map<string, string>();

  constructor(
    private readonly request: Request,
    first: number,
    allowed: readonly string[],
  ) {
    const { buffer, offsets, lengths, count } = request;
    for (let i = first; i < count && !this.isMalformed; i++) {
      const name = argumentText(request, i).toLowerCase();
      const at = SWITCHES.includes(name) ? i : ++i;
      this.isMalformed = !allowed.includes(name) || this.values.has(name) || at === count;
      if (this.isMalformed) return;
      this.indexes.set(name, at);
      this.values.set(name, latin1Text(buffer, offsets[at], lengths[at]));
    }
  }

  get namesAuthor(): boolean {
    return namesAuthor(this.author);
  }

  /** An author filter reveals what CLIENT LIST does. */
  get uses(): readonly Use[] {
    return this.namesAuthor ? [{ kind: 'command', name: 'client|list' }] : [];
  }

  /** Returns an option's value, with one character per byte. */
  get(name: string): string | undefined {
    return this.values.get(name);
  }

  has(name: string): boolean {
    return this.values.has(name);
  }

  indexOf(name: string): number | undefined {
    return this.indexes.get(name);
  }

  /** Returns those of the options that were given, with their values. */
  words(names: readonly string[] = AUTHOR_OPTIONS): string[] {
    return names.flatMap((name) => (this.has(name) ? [name, this.get(name) as string] : []));
  }

  /** Returns undefined if a time is invalid. */
  filter(nowMs: number): ChangeFilter | undefined {
    const [from, until] = [this.get('from'), this.get('until')];
    const fromMs = from === undefined ? 0 : parseTime(from, nowMs);
    const untilMs = until === undefined ? Number.MAX_SAFE_INTEGER : parseTime(until, nowMs);
    return fromMs === undefined || untilMs === undefined ? undefined : { fromMs, untilMs, ...this.author };
  }

  /** Returns the error for a client's request, if it has one. */
  error({ cluster }: GatewayContext): string | undefined {
    if (this.isMalformed) return errorText('SYNTAX');
    if (this.filter(0) === undefined) return NO_TIME;
    if (cluster.tableVersion === 0) return errorText('CLUSTER_DOWN');
    const match = this.indexOf('match');
    return match === undefined ? undefined : patternError(this.request, match);
  }

  private get author(): Pick<ChangeFilter, 'user' | 'address' | 'name'> {
    return { user: this.get('user'), address: this.get('addr'), name: this.get('name') };
  }
}
