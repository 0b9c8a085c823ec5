import { TYPE_NAMES } from '#libs/commands';
import { EVENT_KINDS } from '#libs/control/cluster';
import { IsIn, IsOptional, IsString, Matches, ValidateBy } from '#libs/server/validation';
import { TEXT_ENCODINGS, type TextEncoding } from '../batch/batch-entries.js';

/** The encodings of a key in the path. */
export const KEY_PATH_ENCODINGS = ['percent', 'base64url'] as const;
export type KeyPathEncoding = (typeof KEY_PATH_ENCODINGS)[number];

const TIME = { message: 'Unix milliseconds, ISO 8601, or a time before now such as -10m' };
export const USER_NAME = { message: 'the name of a user' };
export const ADDRESS = { message: 'the address of a client, as ip or ip:port' };
export const CLIENT_NAME = { message: 'the name of a client' };
const DATABASE = /^(?:[0-9]|1[0-5])$/;
const EVENT_TYPES = new RegExp(`^(?:${EVENT_KINDS.join('|')})(?:,(?:${EVENT_KINDS.join('|')})){0,9}$`);
const WHOLE_NUMBER = /^[0-9]{1,13}$/;

/** Query of a request for one key. Values are the texts from the URL. */
export class KeyQuery {
  @IsOptional()
  @IsIn(KEY_PATH_ENCODINGS, { message: KEY_PATH_ENCODINGS.join(' or ') })
  encoding?: KeyPathEncoding;

  @IsOptional()
  @Matches(DATABASE, { message: 'an integer from 0 to 15' })
  database?: string;
}

/** Query of a GET. */
export class GetQuery extends KeyQuery {
  @IsOptional()
  @IsString(TIME)
  at?: string;
}

/** Query of a JSON document. */
export class DocumentQuery extends KeyQuery {
  @IsOptional()
  @IsString({ message: 'a JSON path such as $.name' })
  path?: string;
}

/** Query of a key's history. */
export class HistoryQuery extends KeyQuery {
  @IsOptional()
  @Matches(/^(?:[1-9][0-9]{0,2}|1000)$/, { message: 'an integer from 1 to 1000' })
  count?: string;
}

/** Query of a collection's page. */
export class CollectionQuery extends HistoryQuery {
  @IsOptional()
  @IsString({ message: 'the next_cursor of the previous page' })
  cursor?: string;

  @IsOptional()
  @IsIn(TEXT_ENCODINGS, { message: TEXT_ENCODINGS.join(' or ') })
  element_encoding?: TextEncoding;

  @IsOptional()
  @IsIn(['true', 'false'], { message: 'true or false' })
  reverse?: string;

  @IsOptional()
  @IsIn(['true', 'false'], { message: 'true or false' })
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

  @IsOptional()
  @IsIn(['true', 'false'], { message: 'true or false' })
  details?: string;
}

/** Query of a list whose length the client chooses. */
export class CountQuery {
  @IsOptional()
  @Matches(/^(?:[1-9][0-9]{0,2}|1000)$/, { message: 'an integer from 1 to 1000' })
  count?: string;
}

/** Query of a page of keys. */
export class ScanQuery extends CountQuery {
  @IsOptional()
  @Matches(/^[0-9]{1,20}$/, { message: 'the next_cursor of the previous page' })
  cursor?: string;

  @IsOptional()
  @IsString({ message: 'a pattern such as user:*' })
  match?: string;

  @IsOptional()
  @IsIn([...TYPE_NAMES.values()], { message: [...TYPE_NAMES.values()].join(', ') })
  type?: string;

  @IsOptional()
  @Matches(DATABASE, { message: 'an integer from 0 to 15' })
  database?: string;
}

/** Query of a page of a database's changes. */
export class HistoryScanQuery extends CountQuery {
  @IsOptional()
  @Matches(/^[ -~]+$/, { message: 'the cursor of the previous page' })
  cursor?: string;

  @IsOptional()
  @IsString({ message: 'a pattern such as user:*' })
  match?: string;

  @IsOptional()
  @IsString(TIME)
  from?: string;

  @IsOptional()
  @IsString(TIME)
  until?: string;

  @IsOptional()
  @IsString(USER_NAME)
  user?: string;

  @IsOptional()
  @IsString(ADDRESS)
  addr?: string;

  @IsOptional()
  @IsString(CLIENT_NAME)
  name?: string;

  @IsOptional()
  @Matches(DATABASE, { message: 'an integer from 0 to 15' })
  database?: string;
}

/** Query of the memory by prefix. The encoding is that of the prefix. */
export class MemoryQuery extends HistoryQuery {
  @IsOptional()
  @IsString({ message: 'the start of key names, such as user:' })
  prefix?: string;

  @IsOptional()
  @Matches(/^[^]{1,64}$/, { message: '1 to 64 characters' })
  separator?: string;
}

/** Query of a PUT. */
export class PutQuery extends KeyQuery {
  @IsOptional()
  @Matches(WHOLE_NUMBER, { message: 'seconds, an integer from 1' })
  ttl?: string;

  @IsOptional()
  @Matches(WHOLE_NUMBER, { message: 'milliseconds, an integer from 1' })
  ttl_ms?: string;

  @IsOptional()
  @IsIn(['true', 'false'], { message: 'true or false' })
  keep_ttl?: string;
}

/** Query of the cluster's events. */
export class EventsQuery {
  @IsOptional()
  @Matches(/^[0-9]{1,15}$/, { message: 'an index of an event, an integer from 0' })
  since?: string;

  @IsOptional()
  @Matches(/^(?:[1-9][0-9]{0,2}|1000)$/, { message: 'an integer from 1 to 1000' })
  limit?: string;

  @IsOptional()
  @Matches(EVENT_TYPES, { message: `${EVENT_KINDS.join(', ')}, or several of them with commas between` })
  type?: string;
}

/** Query of a partition's failover. */
export class FailoverQuery {
  @IsOptional()
  @Matches(/^[^]{1,255}$/, { message: 'the name of a storage node' })
  node?: string;
}

/** Query of a request to forget a node. */
export class ForgetQuery {
  @IsOptional()
  @IsIn(['true', 'false'], { message: 'true or false' })
  force?: string;
}

/** Query of a request to compare replicas. */
export class RepairQuery {
  @IsOptional()
  @Matches(/^[^]{1,255}$/, { message: 'the name of a store' })
  store?: string;
}

/** Query of the hot keys. */
export class HotKeysQuery {
  @IsOptional()
  @Matches(/^(?:[1-9][0-9]?|100)$/, { message: 'an integer from 1 to 100' })
  count?: string;

  @IsOptional()
  @Matches(/^[^]{1,255}$/, { message: 'the name of a store' })
  store?: string;
}

/** Query of a batch and of a store. */
export class DatabaseQuery {
  @IsOptional()
  @Matches(DATABASE, { message: 'an integer from 0 to 15' })
  database?: string;
}
