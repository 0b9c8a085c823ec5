/** XNACK: takes pending entries from their consumers, so that any consumer can claim them at once. */
import { errorText, INT64_MAX } from '#libs/foundation/kernel';
import { argumentIs, argumentText, quotedText, type Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, oneOf, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { type IdList, idListAt, IDS_ARGUMENT, parseIds } from './id-list.js';
import { nextReleaseNumber } from './idle-entries.js';
import { type Int64, int64Argument, plus } from './int64.js';
import { changeStreamState, readStreamForWrite } from './open-stream.js';
import { noKeyOrGroupText } from './stream-errors.js';
import { idText, INVALID_ID } from './stream-id.js';
import { type Pending, released } from './stream-layout.js';

export const xnack = defineStreamCommand({
  id: 839,
  name: 'xnack',
  arity: -7,
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  route: 'key',
  // As in Redis, the handler sends no notification.
  notifications: { stored: 'xnack' },
  group: 'stream',
  since: '8.8.0',
  summary:
    'Releases pending entries for another delivery, and returns their number. SILENT lowers their delivery count by one, FAIL keeps it, and FATAL sets it to the maximum.',
  complexity: 'O(log N) per id, where N is the size of the stream.',
  arguments: [
    KEY,
    { name: 'group', type: 'string' },
    oneOf('mode', [word('SILENT'), word('FAIL'), word('FATAL')]),
    IDS_ARGUMENT,
    { name: 'count', type: 'integer', token: 'RETRYCOUNT', optional: true },
    word('FORCE', { optional: true }),
  ],
  execute,
});

const MODES = ['silent', 'fail', 'fatal'] as const;
const ID_ERRORS = {
  invalidCount: 'ERR numids must be a positive integer',
  tooFewIds: "ERR number of IDs doesn't match numids",
};

interface Release {
  readonly mode: (typeof MODES)[number];
  readonly list: IdList;
  /** The delivery count to set, whatever the mode. */
  readonly deliveries: Int64 | undefined;
  /** Whether entries that are not pending are released too. */
  readonly isForced: boolean;
}

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  const group = stream.group(argumentText(request, 2));
  if (group === undefined) return failWith(context, noKeyOrGroupText(request, 1, 2));
  const release = parse(request);
  if (typeof release === 'string') return failWith(context, release);
  const ids = parseIds(request, release.list);
  if (ids === undefined) return failWith(context, INVALID_ID);

  const changes = changeStreamState(context, 1);
  const firstNumber = nextReleaseNumber(stream, group);
  // An id can be given twice, and the stream does not show this command's changes yet.
  const changed = new Map<string, Pending>();
  let count = 0;
  let addsPending = false;
  for (const id of ids) {
    const previous = changed.get(idText(id)) ?? stream.pending(group.name, id);
    if (previous === undefined && !(release.isForced && stream.hasEntry(id))) continue;
    const pending = released(id, deliveriesAfter(release, previous?.deliveries ?? 0), firstNumber + count++);
    changes.setPending(group, pending, previous);
    changed.set(idText(id), pending);
    addsPending ||= previous === undefined;
  }
  if (!addsPending) changes.allowWhenFull();
  if (count === 0 || changes.commit([])) context.reply.integer(count);
  return 'done';
}

function deliveriesAfter({ mode, deliveries }: Release, before: Int64): Int64 {
  if (deliveries !== undefined) return deliveries;
  if (mode === 'fatal') return INT64_MAX;
  return mode === 'silent' && before > 0 ? plus(before, -1) : before;
}

function parse(request: Request): Release | string {
  const mode = MODES.find((name) => argumentIs(request, 3, name));
  if (mode === undefined) return 'ERR mode must be SILENT, FAIL, or FATAL';
  let list: IdList | string = 'ERR syntax error, expected IDS keyword';
  let deliveries: Int64 | undefined;
  let isForced = false;
  for (let index = 4; index < request.count; index++) {
    const hasValue = index + 1 < request.count;
    if (hasValue && argumentIs(request, index, 'ids')) {
      list = idListAt(request, index + 1, ID_ERRORS);
      if (typeof list === 'string') return list;
      index = list.end - 1;
    } else if (hasValue && argumentIs(request, index, 'retrycount')) {
      deliveries = int64Argument(request, ++index);
      if (deliveries === undefined) return errorText('NOT_AN_INTEGER');
      if (deliveries < 0) return 'ERR Invalid RETRYCOUNT value, must be >= 0';
    } else if (argumentIs(request, index, 'force')) {
      isForced = true;
    } else {
      return `ERR Unrecognized XNACK option '${quotedText(request, index)}'`;
    }
  }
  return typeof list === 'string' ? list : { mode, list, deliveries, isForced };
}
