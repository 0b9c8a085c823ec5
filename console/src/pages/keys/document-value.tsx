/** Shows and edits a JSON document, or the values at a path. A large document is loaded only by path. */
import { type ReactNode } from 'react';
import { explain, type RequestOptions } from '../../api/client.js';
import { changedMeanwhile, type KeyAddress, sendForKey } from '../../api/keys.js';
import { useResource } from '../../api/use-resource.js';
import { type Bytes, shownJson, textOf, utf8 } from '../../data/bytes.js';
import { formatBytes } from '../../data/format.js';
import { formattedJson } from '../../data/json.js';
import { AddressInput } from '../../parts/address-input.js';
import { MAX_EDITED_BYTES, PREVIEW_BYTES } from '../../parts/bytes-text.js';
import { Empty, Loaded } from '../../parts/feedback.js';
import { DialogButton, fieldText, withFields } from '../../parts/form.js';
import { setParameters, useRoute } from '../../route.js';
import { MayWrite } from './may-write.js';

export const DOCUMENT_TYPE = 'ReJSON-RL';

interface DocumentValueProps {
  readonly address: KeyAddress;
  /** The document's size in memory. */
  readonly bytes: number;
  readonly revision: number;
  readonly onChange: () => void;
}

export function DocumentValue({ address, bytes, revision, onChange }: DocumentValueProps): ReactNode {
  const path = useRoute().parameters.get('path') ?? '';
  return (
    <>
      <form
        className="row"
        onSubmit={withFields((fields) => setParameters({ path: fieldText(fields, 'path').trim() }))}
      >
        <AddressInput name="path" aria-label="JSON path" placeholder="$.path" value={path} />
        <button>Show</button>
      </form>
      {path === '' && bytes > MAX_EDITED_BYTES ? (
        <Empty>This document is large. Enter a path to see a part of it, or a dot for its start.</Empty>
      ) : (
        <DocumentText
          key={`${revision} ${path}`}
          address={address}
          path={path === '' ? '.' : path}
          onChange={onChange}
        />
      )}
    </>
  );
}

interface DocumentPart {
  readonly address: KeyAddress;
  readonly path: string;
  readonly onChange: () => void;
}

function DocumentText(part: DocumentPart): ReactNode {
  const document = useResource('document', () => readDocument(part));
  return (
    <Loaded resource={document}>
      {({ text, isCut, value, etag }) => (
        <>
          <pre tabIndex={0}>{text}</pre>
          {isCut && <p className="muted">Only the first {formatBytes(PREVIEW_BYTES)} are shown.</p>}
          {value !== undefined && (
            <MayWrite command="JSON.SET">
              <DocumentEditor part={part} value={value} etag={etag} />
            </MayWrite>
          )}
        </>
      )}
    </Loaded>
  );
}

/** The text is sent as typed, because parsing would round large integers. Throws if it is not JSON. */
export function putDocument(address: KeyAddress, body: string, { query, headers }: RequestOptions): Promise<Response> {
  try {
    JSON.parse(body);
  } catch (error) {
    throw new Error(`This is not valid JSON. ${(error as Error).message}`, { cause: error });
  }
  return sendForKey('PUT', 'documents', address, {
    query,
    body,
    headers: { 'Content-Type': 'application/json', ...headers },
  });
}

interface DocumentEditorProps {
  readonly part: DocumentPart;
  readonly value: string;
  /** The version of the value that was read. */
  readonly etag: string;
}

function DocumentEditor({ part, value, etag }: DocumentEditorProps): ReactNode {
  const save = async (fields: FormData): Promise<void> => {
    const options = { query: { path: part.path }, headers: { 'If-Match': etag } };
    await putDocument(part.address, fieldText(fields, 'json'), options).catch(
      explain({ PRECONDITION_FAILED: changedMeanwhile('The value') }),
    );
    part.onChange();
  };
  const indented = formattedJson(utf8(value));
  return (
    <div className="row">
      <DialogButton
        label="Edit"
        title={part.path === '.' ? 'Edit the document' : `Edit ${part.path}`}
        place={part.address}
        confirm="Save"
        action={save}
      >
        <label>
          JSON
          <textarea
            name="json"
            aria-label="JSON"
            defaultValue={indented ? textOf(indented) : value}
            rows={16}
            spellCheck={false}
          />
        </label>
      </DialogButton>
    </div>
  );
}

async function readDocument({
  address,
  path,
}: DocumentPart): Promise<{ text: string; isCut: boolean; value?: string; etag: string }> {
  const response = await sendForKey('GET', 'documents', address, { query: { path } });
  const bytes: Bytes = new Uint8Array(await response.arrayBuffer());
  const isCut = bytes.length > MAX_EDITED_BYTES;
  const visible = isCut ? bytes.slice(0, PREVIEW_BYTES) : (formattedJson(bytes) ?? bytes);
  const etag = response.headers.get('ETag') ?? '*';
  return { text: shownJson(visible, isCut), isCut, etag, value: isCut ? undefined : onlyMatch(path, textOf(bytes)) };
}

/**
 * Returns the text of the value if the path has exactly one, because a write replaces every match. A JSONPath replies
 * with an array of its matches. A legacy path replies with the first, so it must be unable to have more.
 */
function onlyMatch(path: string, reply: string | undefined): string | undefined {
  if (reply === undefined) return undefined;
  if (!/^\$($|[.[])/.test(path)) return /[*?:,$]|\.\./.test(path) ? undefined : reply;
  return (JSON.parse(reply) as unknown[]).length === 1 ? reply.slice(1, -1) : undefined;
}
