/** XCFGSET: sets how long and how many messages a stream remembers for its idempotent producers. */
import { errorText } from '#libs/foundation/kernel';
import { PRODUCER_SETTINGS } from '#libs/protocol/rdb';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { changeStreamState, readStreamForWrite } from './open-stream.js';
import { DEFAULT_IDEMPOTENCE, Producers } from './producers.js';

export const xcfgset = defineStreamCommand({
  id: 840,
  name: 'xcfgset',
  arity: -2,
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  route: 'key',
  // As in Redis, the handler sends no notification.
  notifications: { stored: 'xcfgset' },
  group: 'stream',
  since: '8.6.0',
  summary:
    'Sets for how many seconds a stream remembers the messages of XADD IDMP, and how many per producer. A new value forgets all messages.',
  differences: `The defaults are always ${DEFAULT_IDEMPOTENCE.durationSeconds} seconds and ${DEFAULT_IDEMPOTENCE.maxMessages} messages.`,
  complexity: 'O(log N) where N is the size of the stream.',
  arguments: [
    KEY,
    { name: 'idmp-duration', type: 'integer', token: 'IDMP-DURATION', optional: true },
    { name: 'idmp-maxsize', type: 'integer', token: 'IDMP-MAXSIZE', optional: true },
  ],
  execute,
});

const PARAMETERS = [
  { word: 'idmp-duration', field: 'durationSeconds', unit: 'seconds' },
  { word: 'idmp-maxsize', field: 'maxMessages', unit: 'entries' },
] as const;

type Settings = Partial<Record<(typeof PARAMETERS)[number]['field'], number>>;

function execute(context: StorageContext): Outcome {
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  if (!stream.exists) return fail(context, 'NO_SUCH_KEY');
  const settings = parse(context.request);
  if (typeof settings === 'string') return failWith(context, settings);
  const header = stream.header();
  const before = header.idempotence ?? DEFAULT_IDEMPOTENCE;
  const idempotence = { ...before, ...settings };
  const changes = changeStreamState(context, 1);
  if (PARAMETERS.some(({ field }) => idempotence[field] !== before[field])) {
    new Producers(stream, before, context.nowMs).clear(changes);
  }
  changes.setHeader({ ...header, idempotence });
  changes.allowWhenFull();
  if (changes.commit([])) context.reply.ok();
  return 'done';
}

function parse(request: Request): Settings | string {
  if (request.count === 2) return 'ERR At least one parameter must be specified';
  const settings: Settings = {};
  for (let index = 2; index < request.count; index += 2) {
    const parameter = PARAMETERS.find(({ word }) => argumentIs(request, index, word));
    if (parameter === undefined || index + 1 === request.count) return errorText('SYNTAX');
    const { word, field, unit } = parameter;
    const { max } = PRODUCER_SETTINGS[field];
    if (field in settings) return `ERR ${word.toUpperCase()} specified multiple times`;
    const value = integerArgument(request, index + 1);
    if (value === undefined) return errorText('NOT_AN_INTEGER');
    if (value < 1 || value > max) return `ERR ${word.toUpperCase()} must be between 1 and ${max} ${unit}`;
    settings[field] = value;
  }
  return settings;
}
