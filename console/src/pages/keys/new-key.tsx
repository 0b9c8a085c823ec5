/** Creates a key of any type with its first value. */
import { type ReactNode, useState } from 'react';
import { get, nullIf } from '../../api/client.js';
import { type Database, editCollection, getForKey, sendForKey } from '../../api/keys.js';
import type { CollectionType, CommandDescription } from '../../api/replies.js';
import { useMay } from '../../api/session.js';
import { useResource } from '../../api/use-resource.js';
import type { Bytes } from '../../data/bytes.js';
import { BytesField, fieldBytes } from '../../parts/bytes-text.js';
import { DialogButton } from '../../parts/form.js';
import { COLLECTION_KINDS, KEY_TYPES } from './collection-kinds.js';

interface NewKeyProps {
  readonly place: Database;
  readonly onCreate: (key: Bytes) => void;
}

export function NewKey({ place, onCreate }: NewKeyProps): ReactNode {
  const [type, setType] = useState<'string' | CollectionType>('string');
  const maySet = useMay('PUT stores/{store}/keys/{key}');
  const mayCreate = useResource('rights', async () => maySet || mayCreateCollection());
  if (!maySet && !mayCreate.data) return null;
  const inputs = type === 'string' ? ['Value'] : COLLECTION_KINDS[type].inputs;
  const create = async (fields: FormData): Promise<void> => {
    const address = { ...place, key: fieldBytes(fields, 'Key') };
    const values = inputs.map((name) => fieldBytes(fields, name));
    if (address.key.length === 0) throw new Error('Enter a key.');
    const existing = await getForKey('metadata', address).catch(nullIf('NO_SUCH_KEY'));
    if (existing !== null) throw new Error('This key exists already.');
    if (type === 'string')
      await sendForKey('PUT', 'keys', address, { body: values[0], headers: { 'If-None-Match': '*' } });
    else await editCollection(address, COLLECTION_KINDS[type].add(values));
    onCreate(address.key);
  };
  return (
    <DialogButton label="New key" title="New key" confirm="Create" action={create}>
      <BytesField name="Key" rows={1} />
      <label>
        Type
        <select value={type} onChange={(event) => setType(event.target.value as 'string' | CollectionType)}>
          {KEY_TYPES.map((each) => (
            <option key={each}>{each}</option>
          ))}
        </select>
      </label>
      {inputs.map((name) => (
        <BytesField key={name} name={name} />
      ))}
    </DialogButton>
  );
}

async function mayCreateCollection(): Promise<boolean> {
  const { commands } = await get<{ commands: CommandDescription[] }>('commands');
  const names = Object.values(COLLECTION_KINDS).map((kind) => kind.add([]).command);
  return commands.some(({ name, allowed }) => allowed && names.includes(name));
}
