/** Hashes and JSON documents as an index reads them. */
import { type DocumentSource, type Schema, SEARCH_BOUNDS, SearchError } from '#libs/data/search';
import { ByteWriter, latin1Text, latin1Bytes } from '#libs/foundation/kernel';
import { type Collection, type CollectionType, type Element, HASH_TYPE } from '../context/collections.js';
import type { JsonNode } from '../json/document/node.js';
import { TextWriter } from '../json/document/text-writer.js';
import { rootIn } from '../json/json-command.js';
import { JSON_TYPE } from '../json/json-type.js';
import { parsePath } from '../json/path/parse-path.js';
import type { Path } from '../json/path/path.js';
import { select } from '../json/path/select.js';
import { JsonError } from '../json/value/json-error.js';
import { resetScratch } from '../json/value/span.js';
import { resetSteps } from '../json/value/steps.js';

/** The JSON text of a field's values. Escapes and digits make it longer than the values. */
const MAX_FIELD_TEXT_BYTES = 8 * SEARCH_BOUNDS.maxFieldBytes;

export function indexedType({ keyType }: Schema): CollectionType {
  return keyType === 'HASH' ? HASH_TYPE : JSON_TYPE;
}

/** The result is valid as long as `elements` is. It hides the hash fields that have expired at `nowMs`. */
export function documentSource({ keyType }: Schema, elements: Collection, nowMs: number): DocumentSource {
  return keyType === 'HASH' ? hashSource(elements, nowMs) : jsonSource(elements);
}

/** Throws SearchError if a field of a JSON index has an invalid path. */
export function checkPaths({ keyType, fields }: Schema): void {
  if (keyType === 'JSON') for (const { identifier } of fields.values()) withJson(() => pathOf(identifier));
}

function hashSource(hash: Collection, nowMs: number): DocumentSource {
  const isLive = ({ score }: Element): boolean => score === 0 || score > nowMs;
  const valueOf = (field: Element): string => textOf(field.valueBuffer, field.valueOffset, field.valueLength);
  const text = (name: string): string | undefined => {
    const field = hash.find(latin1Bytes(name), 0, name.length);
    return field !== undefined && isLive(field) ? valueOf(field) : undefined;
  };
  return {
    text,
    values: (name) => [text(name) ?? null],
    forEach(visit) {
      for (let field = hash.at(0); field !== undefined; field = hash.next()) {
        if (isLive(field)) visit(textOf(field.keyBuffer, field.keyOffset, field.keyLength), valueOf(field));
      }
    },
  };
}

function jsonSource(elements: Collection): DocumentSource {
  const matches = (path: string, limit?: number): JsonNode[] => select(rootIn(elements)!, pathOf(path), limit);
  return {
    values: (path) =>
      withJson(() => {
        let leftBytes = MAX_FIELD_TEXT_BYTES;
        return matches(path).map((node): unknown => {
          const text = jsonText(node, leftBytes);
          leftBytes -= text.length;
          return JSON.parse(text);
        });
      }),
    text: (path) =>
      withJson(() => {
        const [node] = matches(path, 1);
        if (node === undefined || node.type === 'null') return undefined;
        const text = jsonText(node);
        if (node.type === 'boolean') return text === 'true' ? '1' : '0';
        return node.isString ? (JSON.parse(text) as string) : text;
      }),
    forEach: (visit) =>
      visit(
        '$',
        withJson(() => jsonText(rootIn(elements)!)),
      ),
  };
}

/** As in Redis, `$name` means `$.name`. */
function pathOf(given: string): Path {
  const text = given.replace(/^\$(?=[\w\x80-\xff])/, '$$.');
  return parsePath(latin1Bytes(text), 0, text.length);
}

function withJson<Result>(read: () => Result): Result {
  resetScratch();
  resetSteps();
  try {
    return read();
  } catch (error) {
    throw error instanceof JsonError ? new SearchError(error.message) : error;
  }
}

function jsonText(node: JsonNode, maxBytes?: number): string {
  const out = new ByteWriter(64);
  new TextWriter(out).value(node);
  return textOf(out.buffer, 0, out.length, maxBytes);
}

function textOf(
  buffer: Uint8Array,
  offset: number,
  length: number,
  maxBytes: number = SEARCH_BOUNDS.maxResultBytes,
): string {
  if (length > maxBytes) throw new SearchError(`ERR a value is too large for search: it may have ${maxBytes} bytes`);
  return latin1Text(buffer, offset, length);
}
