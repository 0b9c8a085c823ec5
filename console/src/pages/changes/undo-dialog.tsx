/** Undoes the selected changes. The dialog makes a dry run first, and cannot be confirmed before that. */
import { type ReactNode, useState } from 'react';
import { type ChangeFilter, type Selection, undo } from '../../api/changes.js';
import type { Undone } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { utf8 } from '../../data/bytes.js';
import { counted, formatCount, formatExactTime } from '../../data/format.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Loaded, Notices } from '../../parts/feedback.js';
import { Dialog } from '../../parts/form.js';
import { previewUndo, type UndoPreview } from './preview-undo.js';
import { UndoDetails } from './undo-details.js';

const KEEP_EARLIER =
  'Keys that were created in this period are deleted. To keep them, cancel and choose “Undo from this change on” at the first mistake.';

export const undoSummary = ({ set, deleted, left, skipped, conflicts }: Undone): string =>
  `${formatCount(set)} set, ${formatCount(deleted)} deleted, ${formatCount(left)} unchanged, ` +
  `${formatCount(skipped)} skipped, ${counted(conflicts, 'conflict')}.`;

interface UndoDialogProps {
  readonly selection: Selection;
  /** Whether the period begins at a change that the user has chosen. */
  readonly isFromChange: boolean;
  readonly onUndo: (outcome: Undone) => void;
  readonly onClose: () => void;
}

export function UndoDialog({ selection, isFromChange, onUndo, onClose }: UndoDialogProps): ReactNode {
  const { filter } = selection;
  const [isForced, setForced] = useState(false);
  const preview = useResource(`preview ${isForced}`, (isWanted) => previewUndo(selection, isForced, isWanted));
  const data = preview.data?.outcome;
  const offersForce = isForced || (preview.data?.isForced === false && preview.data.outcome.conflicts > 0);
  // With the absolute times of the preview, changes that were made since are not undone.
  const confirm = async (shown: UndoPreview): Promise<void> => {
    const period = { from: String(shown.outcome.from_ms), until: String(shown.outcome.until_ms) };
    onUndo(await undo({ ...selection, filter: { ...filter, ...period } }, shown.isForced, false));
  };
  return (
    <Dialog
      title={isFromChange ? 'Undo from this change on?' : 'Undo these changes?'}
      place={selection}
      confirm="Undo"
      isDestructive
      isDisabled={data === undefined || data.set + data.deleted === 0}
      action={async () => preview.data && confirm(preview.data)}
      onClose={onClose}
    >
      <p>Each key gets the state that it had before the first of these changes.</p>
      <Scope filter={filter} />
      {filter.command !== undefined && (
        <Notices texts={['This covers all commands, also those that the list does not show.']} />
      )}
      {!isFromChange && data !== undefined && data.deleted > 0 && <Notices texts={[KEEP_EARLIER]} />}
      {offersForce && (
        <label className="check">
          <input type="checkbox" checked={isForced} onChange={(event) => setForced(event.target.checked)} /> Force: also
          revert conflicts, and discard their later changes
        </label>
      )}
      <Loaded resource={preview}>{(loaded) => <Preview {...loaded} />}</Loaded>
    </Dialog>
  );
}

function Scope({ filter: { match = '*', user, addr, name } }: { readonly filter: ChangeFilter }): ReactNode {
  const parts = Object.entries({ Pattern: match, User: user, Address: addr, 'Client name': name });
  return (
    <p className="quoted">
      {parts.map(
        ([label, value]) =>
          value !== undefined && (
            <span key={label} className="pair">
              <span className="muted">{label}</span> <BytesText bytes={utf8(value)} />
            </span>
          ),
      )}
      {(user ?? addr ?? name) === undefined && <strong>The changes of all clients</strong>}
    </p>
  );
}

function Preview({ outcome, isShortened }: UndoPreview): ReactNode {
  return (
    <>
      <p role="status" className="notice">
        Preview: {undoSummary(outcome)}
        <br />
        From {formatExactTime(outcome.from_ms)} until {formatExactTime(outcome.until_ms)}.
        {isShortened && ' The history does not reach further back, so earlier changes are not undone.'}
      </p>
      <UndoDetails outcome={outcome} />
    </>
  );
}
