/** Creates a key of any type with its first value. */
import { type ReactNode, useState } from 'react';
import { explain, get } from '../../api/client.js';
import { type Database, editCollection, type KeyAddress, sendForKey } from '../../api/keys.js';
import type { CollectionType, CommandDescription } from '../../api/replies.js';
import { useMay } from '../../api/session.js';
import { useResource } from '../../api/use-resource.js';
import { TTL } from '../../data/quantities.js';
import { BytesField, fieldBytes } from '../../parts/bytes-text.js';
import { Dialog, DialogOpener, fieldText } from '../../parts/form.js';
import { fieldTtl, QuantityField } from '../../parts/quantity-field.js';
import { COLLECTION_KINDS, KEY_TYPES } from './collection-kinds.js';
import { putDocument } from './document-value.js';

type NewType = 'string' | 'JSON' | CollectionType;

const IF_ABSENT = { 'If-None-Match': '*' };

interface NewKeyProps {
  readonly place: Database;
  readonly onCreate: (address: KeyAddress) => void;
}

export function NewKey({ place, onCreate }: NewKeyProps): ReactNode {
  const maySet = useMay('PUT stores/{store}/keys/{key}');
  const mayPutDocument = useMay('PUT stores/{store}/documents/{key}');
  const mayCreate = useResource('rights', async () => maySet || mayPutDocument || mayCreateCollection());
  if (!maySet && !mayCreate.data) return null;
  return (
    <DialogOpener label="New key" subject={place}>
      {(opened, close) => <NewKeyDialog place={opened} onCreate={onCreate} onClose={close} />}
    </DialogOpener>
  );
}

function NewKeyDialog({ place, onCreate, onClose }: NewKeyProps & { readonly onClose: () => void }): ReactNode {
  const [type, setType] = useState<NewType>('string');
  const submit = async (fields: FormData): Promise<void> => {
    const address = { ...place, key: fieldBytes(fields, 'Key') };
    if (address.key.length === 0) throw new Error('Enter a key.');
    const exists = 'This key exists already.';
    await create(address, type, fields).catch(explain({ PRECONDITION_FAILED: exists, WRONG_TYPE: exists }));
    onCreate(address);
  };
  return (
    <Dialog
      title="New key"
      place={place}
      confirm="Create"
      labels={{ key: 'Key', ttl_ms: 'TTL' }}
      action={submit}
      onClose={onClose}
    >
      <BytesField name="Key" />
      <label>
        Type
        <select value={type} onChange={(event) => setType(event.target.value as NewType)}>
          {[...KEY_TYPES, 'JSON'].map((each) => (
            <option key={each}>{each}</option>
          ))}
        </select>
      </label>
      {type === 'JSON' ? (
        <label>
          Document
          <textarea name="json" aria-label="Document" rows={6} spellCheck={false} required />
        </label>
      ) : (
        inputsOf(type).map((name) => <BytesField key={name} name={name} />)
      )}
      <QuantityField name="TTL" quantity={TTL} />
    </Dialog>
  );
}

const inputsOf = (type: Exclude<NewType, 'JSON'>): readonly string[] =>
  type === 'string' ? ['Value'] : COLLECTION_KINDS[type].inputs;

/** One request checks that the key is absent, and writes it with its TTL. */
async function create(address: KeyAddress, type: NewType, fields: FormData): Promise<unknown> {
  const ttlMs = fieldTtl(fields, 'TTL');
  const options = { query: { ttl_ms: ttlMs }, headers: IF_ABSENT };
  if (type === 'JSON') return putDocument(address, fieldText(fields, 'json'), options);
  const values = inputsOf(type).map((name) => fieldBytes(fields, name));
  if (type === 'string') return sendForKey('PUT', 'keys', address, { ...options, body: values[0] });
  return editCollection(address, { ...COLLECTION_KINDS[type].add(values), exists: false }, ttlMs);
}

async function mayCreateCollection(): Promise<boolean> {
  const { commands } = await get<{ commands: CommandDescription[] }>('commands');
  const names = Object.values(COLLECTION_KINDS).map((kind) => kind.add([]).command);
  return commands.some(({ name, allowed }) => allowed && names.includes(name));
}
