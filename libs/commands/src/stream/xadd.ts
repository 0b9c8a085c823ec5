/** XADD: appends an entry, and trims the stream in the same change. */
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { wrongArityText } from '../table/command-errors.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { type Int64, plus } from './int64.js';
import { changeStream, changeStreamState, readStreamForWrite } from './open-stream.js';
import {
  type MessageName,
  messageNameOf,
  PRODUCER_ARGUMENT,
  PRODUCER_DIFFERENCE,
  type ProducerOption,
  producerOptionAt,
  producerOptionError,
} from './producer-options.js';
import { DEFAULT_IDEMPOTENCE, Producers } from './producers.js';
import { POLICY_ARGUMENT } from './references.js';
import { compareIds, INVALID_ID, nextId, parseId, replyId, type StreamId } from './stream-id.js';
import type { Idempotence, StreamHeader } from './stream-layout.js';
import type { Stream } from './stream.js';
import { TRIM_ARGUMENT, TRIM_DIFFERENCE, TrimOptions } from './trim-options.js';

export const xadd: StorageCommand = defineStreamCommand({
  id: 820,
  name: 'xadd',
  arity: -5,
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  route: 'key',
  notifications: { stored: 'xadd' },
  group: 'stream',
  since: '5.0.0',
  summary:
    'Appends an entry to a stream and returns its id. Creates the stream unless NOMKSTREAM is given. With IDMP or IDMPAUTO, a repeated message adds nothing and returns the first id.',
  differences: `${TRIM_DIFFERENCE} The fields and values of an entry together must fit the limit for one value. ${PRODUCER_DIFFERENCE}`,
  complexity: 'O(log N) where N is the length of the stream, plus the number of entries that `~` trims.',
  arguments: [
    KEY,
    { name: 'nomkstream', type: 'pure-token', token: 'NOMKSTREAM', since: '6.2.0', optional: true },
    POLICY_ARGUMENT,
    PRODUCER_ARGUMENT,
    { ...TRIM_ARGUMENT, optional: true },
    {
      name: 'id_or_auto',
      type: 'oneof',
      arguments: [
        { name: 'auto_id', type: 'pure-token', token: '*' },
        { name: 'id', type: 'string' },
      ],
    },
    {
      name: 'field_value',
      type: 'block',
      multiple: true,
      arguments: [
        { name: 'field', type: 'string' },
        { name: 'value', type: 'string' },
      ],
    },
  ],
  tips: ['nondeterministic_output'],
  execute,
});

/** The parts of the id that the client gave. The server chooses the others. */
interface WantedId {
  readonly ms: Int64 | undefined;
  readonly sequence: Int64 | undefined;
}

const ANY_ID: WantedId = { ms: undefined, sequence: undefined };
const STAR = 0x2a;
const ADDED = ['xadd'];
const ADDED_AND_TRIMMED = ['xadd', 'xtrim'];

interface Addition {
  readonly trim: TrimOptions;
  readonly createsStream: boolean;
  readonly producer: ProducerOption | undefined;
  readonly wanted: WantedId;
  readonly firstField: number;
}

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const addition = parse(request);
  if (typeof addition === 'string') return failWith(context, addition);
  const { createsStream, producer, firstField } = addition;
  if (argumentBytesFrom(request, firstField) > context.limits.maxValueBytes) return fail(context, 'STRING_TOO_LONG');
  const message = producer && messageNameOf(context, producer, firstField);
  if (typeof message === 'string') return failWith(context, message);
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  if (stream.exists || createsStream) return append(context, stream, addition, message);
  context.reply.nullBulk();
  return 'done';
}

function append(
  context: StorageContext,
  stream: Stream,
  { trim, wanted, firstField }: Addition,
  message: MessageName | undefined,
): Outcome {
  const { request, reply, nowMs } = context;
  const header = stream.header();
  let idempotence = header.idempotence ?? (message && DEFAULT_IDEMPOTENCE);
  const producers = idempotence && new Producers(stream, idempotence, nowMs);
  const firstId = message && producers!.find(message.producer, message.name);
  if (firstId !== undefined) return replyDuplicate(context, header, idempotence!, firstId);
  const id = chooseId(wanted, header.lastId, nowMs);
  if (typeof id === 'string') return failWith(context, id);

  const plan = trim.plan(stream, id, argumentBytesFrom(request, firstField));
  const changes = changeStream(context, 1);
  const isTrimmed = trim.apply(stream, plan, changes) > 0 || plan.removesAdded;
  producers?.removeExpired(changes);
  if (message !== undefined) idempotence = producers!.add(changes, { ...message, id });
  const entriesAdded = plus(header.entriesAdded, 1);
  changes.setHeader({ lastId: id, maxDeletedId: header.maxDeletedId, entriesAdded, idempotence });
  if (!plan.removesAdded) changes.addEntry(id, request, firstField);
  if (changes.commit(isTrimmed ? ADDED_AND_TRIMMED : ADDED)) replyId(reply, id);
  return 'done';
}

/** Counting the duplicate is a write, so the reply also waits until the first message is as durable as the client asks. */
function replyDuplicate(context: StorageContext, header: StreamHeader, state: Idempotence, id: StreamId): Outcome {
  const changes = changeStreamState(context, 1);
  changes.setHeader({ ...header, idempotence: { ...state, duplicates: plus(state.duplicates, 1) } });
  changes.allowWhenFull();
  if (changes.commit([])) replyId(context.reply, id);
  return 'done';
}

function parse(request: Request): Addition | string {
  const trim = new TrimOptions();
  let createsStream = true;
  let producer: ProducerOption | undefined;
  let index = 2;
  while (index < request.count && !isStar(request, index)) {
    const next = trim.read(request, index);
    if (typeof next === 'string') return next;
    if (next > index) index = next;
    else if (argumentIs(request, index, 'nomkstream')) {
      createsStream = false;
      index++;
    } else {
      const option = producerOptionAt(request, index);
      if (option === undefined) break;
      if (producer !== undefined) return 'ERR syntax error, IDMP/IDMPAUTO specified multiple times';
      const error = producerOptionError(request, option);
      if (error !== undefined) return error;
      producer = option;
      index += option.isAutomatic ? 2 : 3;
    }
  }
  const isAnyId = index >= request.count || isStar(request, index);
  const wanted = isAnyId ? ANY_ID : parseWantedId(argumentText(request, index));
  if (wanted === undefined) return INVALID_ID;
  if (producer !== undefined && wanted.ms !== undefined) {
    return 'ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs';
  }
  const conflict = trim.conflict(false);
  if (conflict !== undefined) return conflict;
  const fieldArguments = request.count - index - 1;
  if (fieldArguments < 2 || fieldArguments % 2 !== 0) return wrongArityText(xadd);
  if (wanted.ms === 0 && wanted.sequence === 0) return 'ERR The ID specified in XADD must be greater than 0-0';
  return { trim, createsStream, producer, wanted, firstField: index + 1 };
}

function isStar({ buffer, offsets, lengths }: Request, index: number): boolean {
  return lengths[index] === 1 && buffer[offsets[index]] === STAR;
}

function parseWantedId(text: string): WantedId | undefined {
  if (!text.endsWith('-*')) return parseId(text);
  const id = parseId(`${text.slice(0, -1)}0`);
  return id === undefined ? undefined : { ms: id.ms, sequence: undefined };
}

/** Returns the new entry's id, or an error text. Ids keep growing even if the clock is behind the last one. */
function chooseId({ ms, sequence }: WantedId, lastId: StreamId, nowMs: number): StreamId | string {
  const next = nextId(lastId);
  if (next === undefined) return 'ERR The stream has exhausted the last possible ID, unable to add more items';
  if (ms === undefined) return nowMs > lastId.ms ? { ms: nowMs, sequence: 0 } : next;
  const id = { ms, sequence: sequence ?? (ms === next.ms ? next.sequence : 0) };
  return compareIds(id, lastId) > 0
    ? id
    : 'ERR The ID specified in XADD is equal or smaller than the target stream top item';
}

function argumentBytesFrom({ lengths, count }: Request, first: number): number {
  let bytes = 0;
  for (let index = first; index < count; index++) bytes += lengths[index];
  return bytes;
}
