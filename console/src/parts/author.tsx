/** The table cells that show who made a change. */
import type { ReactNode } from 'react';
import { type ChangeFilter, CHANGES_ROUTE } from '../api/changes.js';
import type { Version } from '../api/replies.js';
import { useMay } from '../api/session.js';
import { utf8 } from '../data/bytes.js';
import { BytesText } from './bytes-text.js';

const FIELDS = ['user', 'addr', 'name'] as const;

export const AUTHOR_COLUMNS = ['Command', 'User', 'Address', 'Client name'];

/** The gateway leaves out all authors for a user who may not run CLIENT LIST. */
export const hasAuthors = (versions: readonly Version[]): boolean =>
  versions.some(({ author }) => author !== undefined);

interface AuthorProps {
  readonly version: Version;
  /** Returns the link to the changes of a user, an address or a client name. */
  readonly linkTo: (filter: ChangeFilter) => string;
}

/** One cell for each of {@link AUTHOR_COLUMNS}. */
export function AuthorCells({ version, linkTo }: AuthorProps): ReactNode {
  return (
    <>
      <td className="nowrap">
        <Command version={version} />
      </td>
      {FIELDS.map((field) => (
        <td key={field} className="author">
          <AuthorLink field={field} version={version} linkTo={linkTo} />
        </td>
      ))}
    </>
  );
}

/** The same in one cell, for a narrow table. */
export function AuthorCell({ version, linkTo }: AuthorProps): ReactNode {
  return (
    <td className="author">
      <div className="row">
        <Command version={version} />
        {FIELDS.map((field) => (
          <AuthorLink key={field} field={field} version={version} linkTo={linkTo} />
        ))}
      </div>
    </td>
  );
}

function Command({ version: { author, command, via } }: { readonly version: Version }): ReactNode {
  if (command === undefined) return <span className="muted">{author ?? 'unknown'}</span>;
  return (
    <span className="nowrap">
      {command.toUpperCase()}
      {via !== undefined && <span className="muted"> in {via.toUpperCase()}</span>}
    </span>
  );
}

function AuthorLink({ field, version, linkTo }: AuthorProps & { readonly field: (typeof FIELDS)[number] }): ReactNode {
  const mayList = useMay(CHANGES_ROUTE);
  const value = version[field];
  if (!value) return undefined;
  const text = <BytesText bytes={utf8(value)} />;
  return mayList ? (
    <a href={linkTo({ [field]: value })} title="Show all of their changes">
      {text}
    </a>
  ) : (
    <span>{text}</span>
  );
}
