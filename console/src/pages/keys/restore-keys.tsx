/** Restores all keys that match a pattern. The first submission is a dry run, and only the second one changes keys. */
import { type ReactNode, useState } from 'react';
import { get } from '../../api/client.js';
import { type Database, restore, type RestoreRequest } from '../../api/keys.js';
import type { Restored, Store } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { patternText } from '../../data/bytes.js';
import { Dialog, DialogOpener, fieldText } from '../../parts/form.js';
import { AffectedKeys } from '../../parts/key-names.js';

interface RestoreKeysProps {
  readonly place: Database;
  readonly onRestore: () => void;
}

const summary = ({ set, deleted, left, skipped }: Restored): string =>
  `${set} set, ${deleted} deleted, ${left} unchanged, ${skipped} skipped.`;

export function RestoreKeys({ place, onRestore }: RestoreKeysProps): ReactNode {
  const [done, setDone] = useState<Restored>();
  const { data } = useResource('stores', () => get<{ stores: Store[] }>('stores'), {
    route: 'GET stores',
    revision: place.store,
  });
  if (data?.stores.find(({ name }) => name === place.store)?.history_ms === 0) return null;
  const finish = (outcome: Restored): void => {
    setDone(outcome);
    onRestore();
  };
  return (
    <>
      <DialogOpener label="Restore keys" subject={place}>
        {(opened, close) => <RestoreDialog place={opened} onRestore={finish} onClose={close} />}
      </DialogOpener>
      {done && <span role="status">Restored: {summary(done)}</span>}
      {done && <AffectedKeys outcome={done} />}
    </>
  );
}

interface RestoreDialogProps {
  readonly place: Database;
  readonly onRestore: (outcome: Restored) => void;
  readonly onClose: () => void;
}

function RestoreDialog({ place, onRestore, onClose }: RestoreDialogProps): ReactNode {
  const [preview, setPreview] = useState<{ readonly request: RestoreRequest; readonly counts: Restored }>();
  const reset = (): void => setPreview(undefined);
  const submit = async (fields: FormData): Promise<'keep-open' | undefined> => {
    // An absolute time makes the dry run and the restore refer to the same moment.
    const request = {
      to: String(new Date(fieldText(fields, 'time')).getTime()),
      match: patternText(fieldText(fields, 'match')),
    };
    if (preview?.request.to !== request.to || preview.request.match !== request.match) {
      setPreview({ request, counts: await restore(place, { ...request, dry_run: true }) });
      return 'keep-open';
    }
    onRestore(await restore(place, request));
    return undefined;
  };
  return (
    <Dialog
      title="Restore keys"
      place={place}
      confirm={preview ? 'Restore' : 'Preview'}
      isDestructive={preview !== undefined}
      labels={{ match: 'Pattern', to: 'Local time' }}
      action={submit}
      onClose={onClose}
    >
      <p>Matching keys get the state that they had at that time. Keys that did not exist then are deleted.</p>
      <label>
        Pattern
        <input name="match" placeholder="user:*" required onChange={reset} />
      </label>
      <label>
        Local time
        <input name="time" type="datetime-local" step={1} required onChange={reset} />
      </label>
      {preview && (
        <p role="status" className="notice">
          Preview: {summary(preview.counts)}
        </p>
      )}
      {preview && <AffectedKeys outcome={preview.counts} />}
    </Dialog>
  );
}
