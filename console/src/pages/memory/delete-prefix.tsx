/** Deletes the keys with a prefix. The dialog counts them first, and cannot be confirmed before that. */
import type { ReactNode } from 'react';
import type { Database } from '../../api/keys.js';
import { unlinkMatch } from '../../api/prefixes.js';
import { useResource } from '../../api/use-resource.js';
import { type Bytes, exactPrefixPattern } from '../../data/bytes.js';
import { counted } from '../../data/format.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Loaded } from '../../parts/feedback.js';
import { Dialog } from '../../parts/form.js';

export interface Deletion extends Database {
  readonly prefix: Bytes;
}

interface DeletePrefixProps {
  readonly deletion: Deletion;
  readonly onDelete: (count: number) => void;
  readonly onClose: () => void;
}

export function DeletePrefix({ deletion, onDelete, onClose }: DeletePrefixProps): ReactNode {
  const pattern = exactPrefixPattern(deletion.prefix);
  const preview = useResource('preview', () => unlinkMatch(deletion, pattern, true));
  return (
    <Dialog
      title="Delete these keys?"
      place={deletion}
      confirm="Delete"
      isDestructive
      isDisabled={!preview.data}
      action={async () => onDelete(await unlinkMatch(deletion, pattern, false))}
      onClose={onClose}
    >
      <p className="quoted">
        <BytesText bytes={pattern} />
      </p>
      <Loaded resource={preview}>
        {(count) => (
          <p role="status" className="notice">
            Preview: {counted(count, 'key')} that you may write would be deleted.
          </p>
        )}
      </Loaded>
      <p>If the store keeps a history, Restore keys on the Keys page can undo this. Otherwise it cannot be undone.</p>
    </Dialog>
  );
}
