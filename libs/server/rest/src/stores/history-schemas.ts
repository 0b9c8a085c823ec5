/** The replies of the history routes, which have the fields of their commands. Only the OpenAPI document loads them. */
import {
  allOptional,
  base64,
  choice,
  count,
  integer,
  KEY_FIELDS,
  list,
  model,
  nullable,
  optional,
  text,
} from '../http/schema.js';

const VERSION_FIELDS = {
  at_ms: nullable(
    integer(
      'The time of the change in Unix milliseconds; null for the state at the start of the history.',
      1_767_322_800_123,
    ),
  ),
  cause: choice(
    ['set', 'deleted', 'expired', 'evicted', 'cleared', 'expire', 'found'],
    'expire: the expiry was changed or removed. found: the key existed when the history began.',
  ),
  version: nullable(text('Epoch and sequence of the change.', '3-1180')),
  expires_at_ms: nullable(integer('The expiry of this version; null for none.')),
  ...allOptional({
    type: text('The type of the value.', 'string'),
    value_bytes: nullable(integer('Length of the value; null for a large collection.', 5)),
    value: base64('The value in base64, if it is short.', 'aGVsbG8='),
    author: choice(
      ['client', 'expiry', 'eviction', 'conflict-resolution', 'repair'],
      'What made the change, if that is known and the caller may run `CLIENT LIST`.',
      'client',
    ),
    user: text('The user of the client.', 'deploy'),
    addr: text('The address of the client, as `ip:port`.', '10.0.0.7:51234'),
    name: text('The name of the client; empty for none.', 'cleanup'),
    command: text('The command of the client, in lower case.', 'set'),
    via: text('The command that ran the script or transaction, such as `exec` or `eval`.'),
  }),
};

export const VersionsReply = model('Versions', 'The history of a key.', {
  versions: list(model('Version', 'A version of a key.', VERSION_FIELDS), 'Newest first.'),
});

const HistoryChange = model('HistoryChange', 'A change of a key, or a flush.', {
  key: nullable(text('The key; null for a flush.', 'user:42')),
  key_encoding: optional(KEY_FIELDS.key_encoding),
  ...VERSION_FIELDS,
});
export const HistoryPageReply = model('HistoryPage', 'A page of changes.', {
  cursor: nullable(text('The cursor of the next page; null on the last page.')),
  changes: list(HistoryChange, 'Not in the order of time.'),
});

const names = (description: string, example?: string[]) =>
  optional(list(text(), `${description} Up to 1 MiB of names.`, example));

const OUTCOME_FIELDS = {
  set: count('Keys that were set to their earlier value.', 2),
  deleted: count('Keys deleted because they did not exist then.'),
  left: count('Keys that needed no change.'),
  skipped: count('Keys whose earlier value is not in the history.'),
  took_ms: count('Milliseconds.', 12),
  set_keys: names('In a dry run, the keys that would be set.', ['user:41', 'user:42']),
  deleted_keys: names('In a dry run, the keys that would be deleted.', []),
  skipped_keys: names('The skipped keys, if there are any.'),
};
export const RestoredReply = model('Restored', 'The result of a restore or a dry run.', OUTCOME_FIELDS);

export const ForgottenReply = model('Forgotten', 'The result of erasing versions, or of a dry run.', {
  forgotten: count('Keys that had earlier versions.', 1),
  took_ms: OUTCOME_FIELDS.took_ms,
  forgotten_keys: names('In a dry run, those of the keys that the caller may read.', ['user:42:token']),
});

const KeptGroup = model('KeptGroup', 'Keys that were changed together, and stay as they are.', {
  reason: choice(['conflict', 'outside', 'skipped', 'too-large', 'no-memory'], 'Why the group is not undone.'),
  keys: list(text(), 'Its keys that match the pattern.'),
});
export const UndoneReply = model('Undone', 'The result of an undo or a dry run.', {
  ...OUTCOME_FIELDS,
  conflicts: count('Keys that were left alone, because they have a later change that was not selected.', 1),
  conflict_keys: names('The keys with a conflict, if there are any.', ['user:43']),
  from_ms: count('`from` in Unix milliseconds.', 1_767_319_500_000),
  until_ms: count('`until` in Unix milliseconds.', 1_767_323_100_000),
  ...allOptional({
    splits: count('Transactions and scripts of which only a part is undone.'),
    groups_undone: count('Unless `whole` is false, the groups of keys that were undone.'),
    groups_kept: count('Unless `whole` is false, the groups that stay as they are.'),
    kept_groups: list(KeptGroup, 'The kept groups, if there are any. Up to 1 MiB of names.'),
    ungrouped_until_ms: count(
      'The time of the last selected change that was recorded without its transaction, as before release 0.6.0.',
    ),
    missing_databases: list(integer(), 'Other databases in which a selected `FLUSHALL` is not yet undone.'),
    missing_indexes: list(text(), 'Search indexes that a selected flush dropped, and that do not exist again.'),
    evicted: count('Keys that the store evicted during the undo, if there are any.'),
    evicted_keys: names('The evicted keys of this database that the caller may read.'),
    warning: text('In a dry run that selects a flush, what the history has not recorded.'),
  }),
});
