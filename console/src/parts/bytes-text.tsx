/** Shows and edits keys and values. They only ever become text nodes and field values, never markup. */
import { type KeyboardEvent, type ReactNode, useMemo, useState } from 'react';
import { type Bytes, bytesOf, checksumOf, shown, shownName, tailOf } from '../data/bytes.js';
import { formatBytes } from '../data/format.js';
import { formattedJson } from '../data/json.js';
import { fieldText } from './form.js';

/** The largest value that a text field edits. */
export const MAX_EDITED_BYTES = 256 * 1024;
/** How much of a larger value is shown. */
export const PREVIEW_BYTES = 16 * 1024;
const MAX_INLINE_BYTES = 256;
const NAME_TAIL_BYTES = 64;

interface BytesTextProps {
  readonly bytes: Bytes;
  readonly maxBytes?: number;
  /** A value keeps its lines. A name shows a line break as an escape. */
  readonly isValue?: boolean;
}

export function BytesText({ bytes, maxBytes = MAX_INLINE_BYTES, isValue }: BytesTextProps): ReactNode {
  if (bytes.length === 0) return <span className="muted">(empty)</span>;
  const isCut = bytes.length > maxBytes;
  // Long names often differ only at their end.
  const tail = isCut && !isValue ? shownName(tailOf(bytes, NAME_TAIL_BYTES)) : undefined;
  const head = (isValue ? shown : shownName)(bytes.subarray(0, maxBytes - (tail ? NAME_TAIL_BYTES : 0)), isCut);
  return (
    <>
      <code dir="ltr">{head.text}</code>
      {isCut && <span className="muted">…</span>}
      {tail && <code dir="ltr">{tail.text}</code>}
      {isCut && (
        <span className="muted">
          {' '}
          ({formatBytes(bytes.length)}
          {tail && `, checksum ${checksumOf(bytes)}`})
        </span>
      )}
      {(head.isEscaped || tail?.isEscaped) && <span className="badge plain">escaped</span>}
    </>
  );
}

/** Expanding shows more of long bytes, and formats JSON. */
export function ExpandableBytes({ bytes, isValue }: Omit<BytesTextProps, 'maxBytes'>): ReactNode {
  const [isExpanded, setExpanded] = useState(false);
  const json = useMemo(() => (bytes.length <= PREVIEW_BYTES ? formattedJson(bytes) : undefined), [bytes]);
  const [expand, collapse] = json === undefined ? ['More', 'Less'] : ['Format', 'Raw'];
  return (
    <>
      {isExpanded ? (
        <BytesText
          bytes={json ?? bytes}
          maxBytes={json?.length ?? PREVIEW_BYTES}
          isValue={isValue || json !== undefined}
        />
      ) : (
        <BytesText bytes={bytes} isValue={isValue} />
      )}
      {(json !== undefined || bytes.length > MAX_INLINE_BYTES) && (
        <button className="small" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? collapse : expand}
        </button>
      )}
    </>
  );
}

interface BytesFieldProps {
  readonly name: string;
  readonly initial?: Bytes;
  readonly rows?: number;
}

/** `name` is also the label. Only a `Value` has several lines, so Enter adds none to a name. {@link fieldBytes} reads the result. */
export function BytesField({ name, initial = new Uint8Array(), rows = 2 }: BytesFieldProps): ReactNode {
  const isValue = name === 'Value';
  const { text, isEscaped } = (isValue ? shown : shownName)(initial);
  const field = { name, 'aria-label': name, defaultValue: text, spellCheck: false, autoCapitalize: 'off' };
  return (
    <div>
      <label>
        {name}
        {isValue ? (
          <textarea {...field} rows={rows} />
        ) : (
          <input {...field} autoComplete="off" onKeyDown={skipToNextField} />
        )}
      </label>
      <label className="check">
        <input type="checkbox" name={`${name} escapes`} defaultChecked={isEscaped} /> Read \xNN as one byte
      </label>
    </div>
  );
}

/** Enter after a name continues with the next text field, if there is one, instead of submitting it empty. */
function skipToNextField(event: KeyboardEvent<HTMLInputElement>): void {
  const fields = [...(event.currentTarget.form?.querySelectorAll<HTMLElement>('textarea, input:not([type])') ?? [])];
  const next = fields.at(fields.indexOf(event.currentTarget) + 1);
  if (event.key !== 'Enter' || event.nativeEvent.isComposing || next === undefined) return;
  event.preventDefault();
  next.focus();
}

export function fieldBytes(fields: FormData, name: string): Bytes {
  return bytesOf({ text: fieldText(fields, name), isEscaped: fields.has(`${name} escapes`) });
}
