/** Selects changes by their time and their author. */
import { type AuthorDetails, authorIdAt, recordedDetail } from '#libs/data/events';

export interface ChangeFilter {
  /** Both times are included. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly user?: string | undefined;
  /** A host, with or without its port. */
  readonly address?: string | undefined;
  readonly name?: string | undefined;
  readonly authorId?: number | undefined;
}

/** A version or a flush. */
export interface SignedChange {
  readonly ms: number;
  readonly signature?: Uint8Array | undefined;
}

/** The details of authors by id. Undefined for an id that the history does not define. */
export type KnownAuthors = ReadonlyMap<number, AuthorDetails | undefined>;

/** Whether the filter needs the details of authors. */
export function namesAuthor({ user, address, name }: Pick<ChangeFilter, 'user' | 'address' | 'name'>): boolean {
  return user !== undefined || address !== undefined || name !== undefined;
}

export function isInPeriod({ fromMs, untilMs }: ChangeFilter, { ms }: SignedChange): boolean {
  return ms >= fromMs && ms <= untilMs;
}

export function selects(filter: ChangeFilter, change: SignedChange, authors: KnownAuthors): boolean {
  if (!isInPeriod(filter, change)) return false;
  const id = change.signature === undefined ? 0 : authorIdAt(change.signature, 0);
  if (filter.authorId !== undefined && id !== filter.authorId) return false;
  if (!namesAuthor(filter)) return true;
  const author = authors.get(id);
  const { user, address, name } = filter;
  return (
    author !== undefined &&
    (user === undefined || recordedDetail(user) === author.user) &&
    (name === undefined || recordedDetail(name) === author.name) &&
    (address === undefined || hasAddress(author, address))
  );
}

function hasAddress({ address }: AuthorDetails, wanted: string): boolean {
  const hostAndPort = plain(address);
  return plain(wanted) === hostAndPort || plain(wanted) === hostAndPort.slice(0, hostAndPort.lastIndexOf(':'));
}

/** A listener for both IP versions reports an IPv4 client as `[::ffff:10.0.0.1]`. */
function plain(address: string): string {
  const bracketed = /^[^[].*:.*:/.test(address) ? `[${address}]` : address;
  return bracketed.replace(/^\[::ffff:([\d.]+)\]/, '$1');
}
