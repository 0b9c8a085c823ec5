/** The queries and bodies of the history routes. */
import { MAX_DATABASES } from '#libs/foundation/kernel';
import { DATABASE, matching, query, queryCount } from '../http/query-fields.js';
import { between, flag, having, integer, optional, requestModel, text } from '../http/schema.js';
import { allowing } from '../http/validation.js';
import { KEY_QUERY_FIELDS, PATTERN, TIME } from '../keys/key-queries.js';

const TIME_FORMS = 'Unix milliseconds, ISO 8601, or a time before now such as `-10m`.';
const TIME_AS_TEXT = 'Unix milliseconds as a text, ISO 8601, or a time before now such as -10m';
const FROM = text(`The time of the earliest change: ${TIME_FORMS}`, '-1h');
const MATCH = allowing(`${PATTERN}, or * for all keys`, text('A pattern that selects the keys; `*` for all.'));
const DRY_RUN = optional(flag('Only count and name the keys, without changing them.'));

const author = (allowed: string, whose: string, example: string) =>
  optional(allowing(allowed, text(`Only the changes ${whose}. Needs the right to \`CLIENT LIST\`.`, example)));
const AUTHOR_FILTERS = {
  user: author('the name of a user', 'of this user', 'deploy'),
  addr: author('the address of a client, as ip or ip:port', 'from this `ip` or `ip:port`', '10.0.0.7'),
  name: author('the name of a client', 'of clients with this name', 'cleanup'),
};

export const HistoryQuery = query({
  count: queryCount('The maximum number of results.', 1_000, { default: 10 }),
  ...KEY_QUERY_FIELDS,
});

const CURSOR = having(text('The `cursor` of the previous page.'), { default: '0' });
export const HistoryScanQuery = query({
  cursor: matching(/^[ -~]+$/, 'the cursor of the previous page', CURSOR),
  match: allowing(PATTERN, text('A pattern that selects the keys.', 'user:*')),
  from: allowing(TIME, FROM),
  until: allowing(TIME, text('The time of the latest change.', '-10m')),
  ...AUTHOR_FILTERS,
  database: DATABASE,
  count: queryCount('The size of a page.', 1_000, { default: 100 }),
});

const INTO = integer(
  'The database to write to, which needs the right to `SELECT`. By default, the keys are restored in place.',
);
export const RestoreBody = requestModel('Restore', 'A request to restore keys to an earlier time.', {
  to: allowing(TIME_AS_TEXT, text(TIME_FORMS)),
  match: MATCH,
  into: optional(allowing(`an integer from 0 to ${MAX_DATABASES - 1}`, between(0, MAX_DATABASES - 1, INTO))),
  dry_run: DRY_RUN,
});

export const UndoBody = requestModel('Undo', 'A request to undo the changes that match all of its fields.', {
  from: allowing(TIME_AS_TEXT, FROM),
  until: optional(allowing(TIME_AS_TEXT, text('The time of the latest change. Defaults to now.'))),
  ...AUTHOR_FILTERS,
  match: MATCH,
  dry_run: DRY_RUN,
  whole: optional(
    flag('Undo each transaction, script and move whole or not at all. Defaults to true; false undoes key by key.'),
  ),
  force: optional(flag('Also revert keys that have later changes.')),
});

export const ForgetBody = requestModel('Forget', 'A request to erase the earlier versions of keys.', {
  match: MATCH,
  dry_run: DRY_RUN,
});
