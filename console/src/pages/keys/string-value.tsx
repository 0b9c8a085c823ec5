/** Shows, edits, downloads and replaces a string. Only the start of a large one is loaded. */
import { type ReactNode, useMemo, useState } from 'react';
import { explain } from '../../api/client.js';
import { changedMeanwhile, getForKey, type KeyAddress, sendForKey } from '../../api/keys.js';
import type { KeyMetadata } from '../../api/replies.js';
import { type Bytes, fromBase64, shown } from '../../data/bytes.js';
import { formatBytes } from '../../data/format.js';
import { formattedJson } from '../../data/json.js';
import { BytesField, fieldBytes, MAX_EDITED_BYTES, PREVIEW_BYTES } from '../../parts/bytes-text.js';
import { Choice } from '../../parts/choice.js';
import { Empty, Failure } from '../../parts/feedback.js';
import { DialogButton, useSubmission } from '../../parts/form.js';
import { MayWrite } from './may-write.js';

const DOWNLOAD_URL_LIFETIME_MS = 60_000;

export interface StringEntry {
  readonly bytes: Bytes;
  /** Whether `bytes` is only the start of the value. */
  readonly isCut: boolean;
  /** The version that was read. */
  readonly etag: string;
}

export async function readString(
  address: KeyAddress,
  { length, allowed_writes: writes }: KeyMetadata,
): Promise<StringEntry> {
  if (length > MAX_EDITED_BYTES) {
    // The tag is read first, so it is never that of a later version than the one that is shown.
    const head = writes?.includes('SET') ? await sendForKey('HEAD', 'keys', address) : undefined;
    const { preview = '' } = await getForKey<KeyMetadata>('metadata', address, { preview: PREVIEW_BYTES });
    return { bytes: fromBase64(preview), isCut: true, etag: head?.headers.get('ETag') ?? '*' };
  }
  const response = await sendForKey('GET', 'keys', address);
  const bytes = new Uint8Array(await response.arrayBuffer());
  // The value can have grown since its length was read.
  const isCut = bytes.length > MAX_EDITED_BYTES;
  return { bytes: isCut ? bytes.slice(0, PREVIEW_BYTES) : bytes, isCut, etag: response.headers.get('ETag') ?? '*' };
}

interface StringValueProps {
  readonly address: KeyAddress;
  readonly entry: StringEntry;
  readonly onChange: () => void;
}

export function StringValue({ address, entry: { bytes, isCut, etag }, onChange }: StringValueProps): ReactNode {
  const json = useMemo(() => (isCut ? undefined : formattedJson(bytes)), [bytes, isCut]);
  const [format, setFormat] = useState<'JSON' | 'Raw'>('JSON');
  const { text, isEscaped } = shown(format === 'JSON' ? (json ?? bytes) : bytes, isCut);
  const download = useSubmission(() => save(address));
  const replace = async (body: BodyInit): Promise<void> => {
    const options = { body, query: { keep_ttl: 'true' }, headers: { 'If-Match': etag }, isLong: body instanceof File };
    await sendForKey('PUT', 'keys', address, options).catch(
      explain({ PRECONDITION_FAILED: changedMeanwhile('The key') }),
    );
    onChange();
  };
  return (
    <>
      {bytes.length === 0 ? <Empty>The value is empty.</Empty> : <pre tabIndex={0}>{text}</pre>}
      {isCut && (
        <p className="muted">
          Only the first {formatBytes(bytes.length)} are shown. Download the value to see all of it.
        </p>
      )}
      {isEscaped && <p className="muted">Bytes that are not printable text are shown as \xNN.</p>}
      <div className="row">
        {!isCut && (
          <MayWrite command="SET">
            <DialogButton
              label="Edit"
              title="Edit the value"
              place={address}
              confirm="Save"
              action={async (fields) => replace(fieldBytes(fields, 'Value'))}
            >
              <BytesField name="Value" initial={bytes} rows={12} />
            </DialogButton>
          </MayWrite>
        )}
        <MayWrite command="SET">
          <DialogButton
            label="Upload"
            title="Replace the value with a file?"
            place={address}
            confirm="Replace"
            isDestructive
            action={(fields) => replace(fields.get('file') as File)}
          >
            <label>
              File
              <input name="file" type="file" required />
            </label>
          </DialogButton>
        </MayWrite>
        <form className="inline" onSubmit={download.onSubmit}>
          <button aria-disabled={download.isBusy}>Download</button>
        </form>
        {json && <Choice label="Format" options={['JSON', 'Raw']} value={format} onChange={setFormat} />}
      </div>
      <Failure error={download.error} />
    </>
  );
}

/** A plain link cannot be used, because it would not carry the credentials. */
async function save(address: KeyAddress): Promise<void> {
  const url = URL.createObjectURL(await (await sendForKey('GET', 'keys', address, { isLong: true })).blob());
  const name = shown(address.key)
    .text.replace(/[^\w-]+/g, '_')
    .slice(0, 100);
  Object.assign(document.createElement('a'), { href: url, download: `${name}.bin` }).click();
  setTimeout(() => URL.revokeObjectURL(url), DOWNLOAD_URL_LIFETIME_MS);
}
