/** What an undo or its preview changes, what it keeps, and what is still missing afterwards. */
import type { ReactNode } from 'react';
import type { KeptGroup, Undone } from '../../api/replies.js';
import { counted, formatExactTime } from '../../data/format.js';
import { Notices } from '../../parts/feedback.js';
import { AffectedKeys, KeyNames } from '../../parts/key-names.js';

const MAX_SHOWN_GROUPS = 10;
const REASONS: Readonly<Record<KeptGroup['reason'], string>> = {
  conflict: 'a key has a later change',
  outside: 'a part is outside the pattern, the period or your rights',
  skipped: 'the history lacks a value',
  'too-large': 'it is too large for one transaction',
  'no-memory': 'it does not fit within the memory limit',
};

export function UndoDetails({ outcome }: { readonly outcome: Undone }): ReactNode {
  const { groups_kept: kept = 0, kept_groups: groups = [], missing_indexes: indexes } = outcome;
  const shown = groups.slice(0, MAX_SHOWN_GROUPS);
  return (
    <>
      <Notices texts={noticesOf(outcome)} />
      <AffectedKeys outcome={outcome} />
      {shown.map(({ reason, keys }, index) => (
        <KeyNames
          key={index}
          title={`Group ${index + 1} is kept: ${REASONS[reason]}`}
          count={keys.length}
          names={keys}
        />
      ))}
      {kept > shown.length && <p className="muted">And {counted(kept - shown.length, 'more kept group')}.</p>}
      <KeyNames title="Search indexes to create again" count={indexes?.length} names={indexes} />
      <KeyNames title="Evicted during the undo" count={outcome.evicted} names={outcome.evicted_keys ?? []} />
    </>
  );
}

function noticesOf({ missing_databases: databases, ungrouped_until_ms: ungroupedMs, warning }: Undone): string[] {
  return [
    databases && `FLUSHALL also emptied other databases. Undo it in each of them: ${databases.join(', ')}.`,
    ungroupedMs &&
      `Transactions and scripts until ${formatExactTime(ungroupedMs)} were recorded by an old release, and can be split.`,
    warning,
  ].filter((text) => typeof text === 'string');
}
