/** The key browser: a list of keys beside the selected key. */
import { type ReactNode, useState } from 'react';
import type { Database } from '../../api/keys.js';
import { useMay } from '../../api/session.js';
import { endedChanges } from '../../api/unattended.js';
import { type Bytes, parsedBase64 } from '../../data/bytes.js';
import { useShared } from '../../data/shared-state.js';
import { Allowed } from '../../parts/allowed.js';
import { BytesField, fieldBytes } from '../../parts/bytes-text.js';
import { Empty } from '../../parts/feedback.js';
import { DialogButton } from '../../parts/form.js';
import { PlaceSelect, usePlace } from '../../parts/place-select.js';
import { keysLink, useRoute } from '../../route.js';
import { KeyDetail } from './key-detail.js';
import { KeySearch } from './key-search.js';
import { NewKey } from './new-key.js';
import { RestoreKeys } from './restore-keys.js';

export function KeysPage(): ReactNode {
  const route = useRoute();
  const place = usePlace();
  const encodedKey = route.parameters.get('key');
  const key = encodedKey === null ? undefined : parsedBase64(encodedKey);
  const mayScan = useMay('GET stores/{store}/scan');
  // The list, the details in its rows and the selected key are loaded again when their revision changes.
  const [listRevision, setListRevision] = useState(0);
  const [detailsRevision, setDetailsRevision] = useState(0);
  const [keyRevision, setKeyRevision] = useState(0);
  const ended = useShared(endedChanges);
  const reloadList = (): void => setListRevision((revision) => revision + 1);
  const reloadDetails = (): void => setDetailsRevision((revision) => revision + 1);
  const reloadAll = (): void => {
    reloadList();
    reloadDetails();
    setKeyRevision((revision) => revision + 1);
  };
  const open = (at: Database, opened: Bytes): void => location.assign(keysLink(at, opened, route));
  return (
    <>
      <div className="row toolbar">
        <PlaceSelect linkTo={(chosen) => keysLink(chosen, undefined, route)} />
        <NewKey
          place={place}
          onCreate={(created) => {
            open(created, created.key);
            reloadAll();
          }}
        />
        <DialogButton
          label="Open key"
          title="Open a key by name"
          place={place}
          confirm="Open"
          action={async (fields) => open(place, fieldBytes(fields, 'Key'))}
        >
          <p>A deleted key can be opened too, to restore it from its history.</p>
          <BytesField name="Key" />
        </DialogButton>
        <Allowed route="POST stores/{store}/restore">
          <RestoreKeys place={place} onRestore={reloadAll} />
        </Allowed>
      </div>
      <div className="split browser">
        {mayScan && (
          <KeySearch
            key={keysLink(place)}
            rows={{ place, route, selected: encodedKey, revision: detailsRevision + ended }}
            revision={listRevision + ended}
          />
        )}
        {key === undefined ? (
          <div className="card">
            <Empty>
              {encodedKey === null
                ? `${mayScan ? 'Select' : 'Open'} a key to see its value.`
                : 'The key in this link is malformed.'}
            </Empty>
          </div>
        ) : (
          <KeyDetail
            key={`${keysLink(place, key)} ${keyRevision}`}
            address={{ ...place, key }}
            onListChange={reloadList}
            onChange={reloadDetails}
          />
        )}
      </div>
    </>
  );
}
