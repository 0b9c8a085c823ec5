import {
  choice,
  count,
  flag,
  KEY_FIELDS,
  list,
  nullable,
  object,
  type Schema,
  schemaRef,
  text,
} from './schema-parts.js';

export const TIME_FORMS = 'Unix milliseconds, ISO 8601, or a time before now such as `-10m`.';

/** The descriptions of the filters by author. */
export const AUTHOR_FILTERS = {
  user: 'Only the changes of this user. Needs the right to `CLIENT LIST`.',
  addr: 'Only the changes from this `ip` or `ip:port`. Needs the right to `CLIENT LIST`.',
  name: 'Only the changes of clients with this name. Needs the right to `CLIENT LIST`.',
};

const AUTHOR_FIELDS = {
  author: choice(
    ['client', 'expiry', 'eviction', 'conflict-resolution', 'repair'],
    'What made the change, if that is known and the caller may run `CLIENT LIST`.',
  ),
  user: text('The user of the client.'),
  addr: text('The address of the client, as `ip:port`.'),
  name: text('The name of the client; empty for none.'),
  command: text('The command of the client, in lower case.'),
  via: text('The command that ran the script or transaction, such as `exec` or `eval`.'),
};

const VERSION_FIELDS = {
  at_ms: nullable(
    'integer',
    'The time of the change in Unix milliseconds; null for the state at the start of the history.',
  ),
  cause: choice(
    ['set', 'deleted', 'expired', 'evicted', 'cleared', 'expire', 'found'],
    'expire: the expiry was changed or removed. found: the key existed when the history began.',
  ),
  version: nullable('string', 'Epoch and sequence of the change.'),
  expires_at_ms: nullable('integer', 'The expiry of this version; null for none.'),
  type: text('The type of the value.'),
  value_bytes: nullable('integer', 'Length of the value; null for a large collection.'),
  value: { ...text('The value in base64, if it is short.'), contentEncoding: 'base64' },
  ...AUTHOR_FIELDS,
};
const OPTIONAL_VERSION_FIELDS = ['type', 'value_bytes', 'value', ...Object.keys(AUTHOR_FIELDS)];

const MATCH = text('A pattern that selects the keys; `*` for all.');
const DRY_RUN = flag('Only count and name the keys, without changing them.');

const names = (description: string): Schema => list({ type: 'string' }, `${description} Up to 1 MiB of names.`);

const OUTCOME_FIELDS = {
  set: count('Keys that were set to their earlier value.'),
  deleted: count('Keys deleted because they did not exist then.'),
  left: count('Keys that needed no change.'),
  skipped: count('Keys whose earlier value is not in the history.'),
  took_ms: count('Milliseconds.'),
  set_keys: names('In a dry run, the keys that would be set.'),
  deleted_keys: names('In a dry run, the keys that would be deleted.'),
  skipped_keys: names('The skipped keys, if there are any.'),
};
const OPTIONAL_OUTCOME_FIELDS = ['set_keys', 'deleted_keys', 'skipped_keys'];

const OPTIONAL_UNDO_FIELDS = {
  splits: count('Transactions and scripts of which only a part is undone.'),
  groups_undone: count('Unless `whole` is false, the groups of keys that were undone.'),
  groups_kept: count('Unless `whole` is false, the groups that stay as they are.'),
  kept_groups: list(schemaRef('KeptGroup'), 'The kept groups, if there are any. Up to 1 MiB of names.'),
  ungrouped_until_ms: count(
    'The time of the last selected change that was recorded without its transaction, as before release 0.6.0.',
  ),
  missing_databases: list({ type: 'integer' }, 'Other databases in which a selected `FLUSHALL` is not yet undone.'),
  missing_indexes: list(
    { type: 'string' },
    'Search indexes that a selected flush dropped, and that do not exist again.',
  ),
  evicted: count('Keys that the store evicted during the undo, if there are any.'),
  evicted_keys: names('The evicted keys of this database that the caller may read.'),
  warning: text('In a dry run that selects a flush, what the history has not recorded.'),
};

/** The bodies of the routes that read the history, restore keys and undo changes. */
export const HISTORY_SCHEMAS = {
  Version: object('A version of a key.', VERSION_FIELDS, OPTIONAL_VERSION_FIELDS),
  Versions: object('The history of a key.', { versions: list(schemaRef('Version'), 'Newest first.') }),
  HistoryChange: object(
    'A change of a key, or a flush.',
    { ...KEY_FIELDS, key: nullable('string', 'The key; null for a flush.'), ...VERSION_FIELDS },
    ['key_encoding', ...OPTIONAL_VERSION_FIELDS],
  ),
  HistoryPage: object('A page of changes.', {
    cursor: nullable('string', 'The cursor of the next page; null on the last page.'),
    changes: list(schemaRef('HistoryChange'), 'Not in the order of time.'),
  }),
  Restore: object(
    'A request to restore keys to an earlier time.',
    {
      to: text(TIME_FORMS),
      match: MATCH,
      into: count(
        'The database to write to, which needs the right to `SELECT`. By default, the keys are restored in place.',
      ),
      dry_run: DRY_RUN,
    },
    ['into', 'dry_run'],
  ),
  Restored: object('The result of a restore or a dry run.', OUTCOME_FIELDS, OPTIONAL_OUTCOME_FIELDS),
  Forget: object('A request to erase the earlier versions of keys.', { match: MATCH, dry_run: DRY_RUN }, ['dry_run']),
  Forgotten: object(
    'The result of erasing versions, or of a dry run.',
    {
      forgotten: count('Keys that had earlier versions.'),
      took_ms: OUTCOME_FIELDS.took_ms,
      forgotten_keys: names('In a dry run, those of the keys that the caller may read.'),
    },
    ['forgotten_keys'],
  ),
  Undo: object(
    'A request to undo the changes that match all of its fields.',
    {
      from: text(`The time of the earliest change: ${TIME_FORMS}`),
      until: text('The time of the latest change. Defaults to now.'),
      user: text(AUTHOR_FILTERS.user),
      addr: text(AUTHOR_FILTERS.addr),
      name: text(AUTHOR_FILTERS.name),
      match: MATCH,
      dry_run: DRY_RUN,
      whole: flag(
        'Undo each transaction, script and move whole or not at all. Defaults to true; false undoes key by key.',
      ),
      force: flag('Also revert keys that have later changes.'),
    },
    ['until', 'user', 'addr', 'name', 'dry_run', 'whole', 'force'],
  ),
  KeptGroup: object('Keys that were changed together, and stay as they are.', {
    reason: choice(['conflict', 'outside', 'skipped', 'too-large', 'no-memory'], 'Why the group is not undone.'),
    keys: list({ type: 'string' }, 'Its keys that match the pattern.'),
  }),
  Undone: object(
    'The result of an undo or a dry run.',
    {
      ...OUTCOME_FIELDS,
      conflicts: count('Keys that were left alone, because they have a later change that was not selected.'),
      conflict_keys: names('The keys with a conflict, if there are any.'),
      from_ms: count('`from` in Unix milliseconds.'),
      until_ms: count('`until` in Unix milliseconds.'),
      ...OPTIONAL_UNDO_FIELDS,
    },
    [...OPTIONAL_OUTCOME_FIELDS, 'conflict_keys', ...Object.keys(OPTIONAL_UNDO_FIELDS)],
  ),
};
