import { TYPE_NAMES } from '#libs/commands';
import { EVENT_KINDS } from '#libs/control/cluster';
import { IsIn, IsOptional, ValidateBy } from '#libs/server/validation';
import { TEXT_ENCODINGS, type TextEncoding } from '../batch/batch-entries.js';
import {
  OptionalChoice,
  OptionalMatch,
  OptionalText,
  QueryCount,
  QueryDatabase,
  QueryFlag,
} from '../http/optional-fields.js';

/** The encodings of a key in the path. */
export const KEY_PATH_ENCODINGS = ['percent', 'base64url'] as const;
export type KeyPathEncoding = (typeof KEY_PATH_ENCODINGS)[number];

const TIME = { message: 'Unix milliseconds, ISO 8601, or a time before now such as -10m' };
export const USER_NAME = { message: 'the name of a user' };
export const ADDRESS = { message: 'the address of a client, as ip or ip:port' };
export const CLIENT_NAME = { message: 'the name of a client' };
const EVENT_TYPES = new RegExp(`^(?:${EVENT_KINDS.join('|')})(?:,(?:${EVENT_KINDS.join('|')})){0,9}$`);
const TTL_MS = { message: 'milliseconds, an integer from 1' };
const WHOLE_NUMBER = /^[0-9]{1,13}$/;

/** Query of a request for one key. Values are the texts from the URL. */
export class KeyQuery {
  @OptionalChoice(KEY_PATH_ENCODINGS)
  encoding?: KeyPathEncoding;

  @QueryDatabase()
  database?: string;
}

/** Query of a GET. */
export class GetQuery extends KeyQuery {
  @OptionalText(TIME)
  at?: string;
}

/** Query of a JSON document. */
export class DocumentQuery extends KeyQuery {
  @OptionalText({ message: 'a JSON path such as $.name' })
  path?: string;
}

/** Query of a PUT of a JSON document. */
export class DocumentPutQuery extends DocumentQuery {
  @OptionalMatch(WHOLE_NUMBER, TTL_MS)
  ttl_ms?: string;
}

/** Query of an edit of a collection. */
export class CollectionEditQuery extends KeyQuery {
  @OptionalMatch(WHOLE_NUMBER, TTL_MS)
  ttl_ms?: string;
}

/** Query of a key's history. */
export class HistoryQuery extends KeyQuery {
  @QueryCount()
  count?: string;
}

/** Query of a collection's page. */
export class CollectionQuery extends HistoryQuery {
  @OptionalText({ message: 'the next_cursor of the previous page' })
  cursor?: string;

  @OptionalChoice(TEXT_ENCODINGS)
  element_encoding?: TextEncoding;

  @QueryFlag()
  reverse?: string;

  @QueryFlag()
  field_ttls?: string;
}

export const MAX_PREVIEW_BYTES = 65_536;

const isPreviewLength = (text: unknown): boolean =>
  typeof text === 'string' && /^[1-9][0-9]*$/.test(text) && Number(text) <= MAX_PREVIEW_BYTES;

/** Query of a key's metadata. */
export class MetadataQuery extends KeyQuery {
  @IsOptional()
  @ValidateBy(
    { name: 'preview', validator: { validate: isPreviewLength } },
    { message: `an integer from 1 to ${MAX_PREVIEW_BYTES}` },
  )
  preview?: string;

  @QueryFlag()
  details?: string;
}

/** Query of a list whose length the client chooses. */
export class CountQuery {
  @QueryCount()
  count?: string;
}

/** Query of a page of keys. */
export class ScanQuery extends CountQuery {
  @OptionalMatch(/^[0-9]{1,20}$/, { message: 'the next_cursor of the previous page' })
  cursor?: string;

  @OptionalText({ message: 'a pattern such as user:*' })
  match?: string;

  @OptionalChoice(TEXT_ENCODINGS)
  match_encoding?: TextEncoding;

  @IsOptional()
  @IsIn([...TYPE_NAMES.values()], { message: [...TYPE_NAMES.values()].join(', ') })
  type?: string;

  @QueryDatabase()
  database?: string;
}

/** Query of a page of a database's changes. */
export class HistoryScanQuery extends CountQuery {
  @OptionalMatch(/^[ -~]+$/, { message: 'the cursor of the previous page' })
  cursor?: string;

  @OptionalText({ message: 'a pattern such as user:*' })
  match?: string;

  @OptionalText(TIME)
  from?: string;

  @OptionalText(TIME)
  until?: string;

  @OptionalText(USER_NAME)
  user?: string;

  @OptionalText(ADDRESS)
  addr?: string;

  @OptionalText(CLIENT_NAME)
  name?: string;

  @QueryDatabase()
  database?: string;
}

/** Query of the memory by prefix. The encoding is that of the prefix. */
export class MemoryQuery extends HistoryQuery {
  @OptionalText({ message: 'the start of key names, such as user:' })
  prefix?: string;

  @OptionalMatch(/^[^]{1,64}$/, { message: '1 to 64 characters' })
  separator?: string;
}

/** Query of a PUT. */
export class PutQuery extends KeyQuery {
  @OptionalMatch(WHOLE_NUMBER, { message: 'seconds, an integer from 1' })
  ttl?: string;

  @OptionalMatch(WHOLE_NUMBER, TTL_MS)
  ttl_ms?: string;

  @QueryFlag()
  keep_ttl?: string;
}

/** Query of the cluster's events. */
export class EventsQuery {
  @OptionalMatch(/^[0-9]{1,15}$/, { message: 'an index of an event, an integer from 0' })
  since?: string;

  @QueryCount()
  limit?: string;

  @OptionalMatch(EVENT_TYPES, { message: `${EVENT_KINDS.join(', ')}, or several of them with commas between` })
  type?: string;
}

/** Query of a partition's failover. */
export class FailoverQuery {
  @OptionalMatch(/^[^]{1,255}$/, { message: 'the name of a storage node' })
  node?: string;
}

/** Query of a request to forget a node. */
export class ForgetQuery {
  @QueryFlag()
  force?: string;
}

/** Query of a request to compare replicas. */
export class RepairQuery {
  @OptionalMatch(/^[^]{1,255}$/, { message: 'the name of a store' })
  store?: string;
}

/** Query of the hot keys. */
export class HotKeysQuery {
  @OptionalMatch(/^(?:[1-9][0-9]?|100)$/, { message: 'an integer from 1 to 100' })
  count?: string;

  @OptionalMatch(/^[^]{1,255}$/, { message: 'the name of a store' })
  store?: string;
}

/** Query of a batch and of a store. */
export class DatabaseQuery {
  @QueryDatabase()
  database?: string;
}
