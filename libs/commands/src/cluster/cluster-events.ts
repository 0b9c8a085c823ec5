import { CLUSTER_LIMITS, EVENT_KINDS, type AnyEventNotice, type EventKind } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { type ReplyData, writeData } from '../context/reply-data.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { EventsOutcome } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { failWith } from '../context/replies.js';
import { argumentIs, argumentText } from '../arguments/request.js';

/**
 * CLUSTER EVENTS [SINCE index] [COUNT n] [TYPE type ...]: the cluster events that the coordinators retain. A join
 * produces hundreds of partition events, so TYPE node selects only those about nodes. To select several types, separate
 * them with commas or repeat TYPE.
 */
export const clusterEvents = defineGatewayCommand({
  id: 235,
  name: 'cluster|events',
  arity: -2,
  flags: ['stale'],
  group: 'cluster',
  since: 'hypercache',
  categories: ['admin', 'dangerous'],
  summary: 'Returns the last events of the cluster, or those from an index on.',
  complexity: 'O(N) where N is the number of events.',
  arguments: [
    { name: 'index', type: 'integer', token: 'SINCE', optional: true },
    { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    oneOf(
      'type',
      EVENT_KINDS.map((kind) => word(kind)),
      { token: 'TYPE', optional: true, multiple: true },
    ),
  ],
  tips: ['nondeterministic_output'],
  run,
});

const DEFAULT_COUNT = 20;

function run(context: GatewayContext<'clusterEvents'>): void {
  const { request } = context;
  const kinds = new Set<EventKind>();
  let since = 0;
  let limit = DEFAULT_COUNT;
  for (let i = 2; i < request.count; i += 2) {
    if (argumentIs(request, i, 'type')) {
      const named = i + 1 < request.count ? kindsIn(argumentText(request, i + 1)) : undefined;
      if (named === undefined) return void failWith(context, `ERR CLUSTER EVENTS: TYPE is ${EVENT_KINDS.join(', ')}`);
      for (const kind of named) kinds.add(kind);
      continue;
    }
    const isSince = argumentIs(request, i, 'since');
    if (!isSince && !argumentIs(request, i, 'count')) {
      return void failWith(context, 'ERR CLUSTER EVENTS: use SINCE index, COUNT n and TYPE type');
    }
    const value = i + 1 < request.count ? integerArgument(request, i + 1) : undefined;
    const [least, most] = isSince ? [0, Number.MAX_SAFE_INTEGER] : [1, CLUSTER_LIMITS.maxListedEvents];
    if (value === undefined || value < least || value > most) {
      return void failWith(context, `ERR CLUSTER EVENTS: ${isSince ? 'SINCE' : 'COUNT'} is from ${least} to ${most}`);
    }
    if (isSince) since = value;
    else limit = value;
  }
  context.proceed('server', function* () {
    const outcome = yield* context.services.clusterEvents({ since, limit, kinds: [...kinds] });
    return (reply) => writeOutcome(reply, outcome);
  });
}

/** Returns undefined if one of the words is not an event type. */
function kindsIn(text: string): readonly EventKind[] | undefined {
  const words = text.toLowerCase().split(',');
  const kinds = EVENT_KINDS.filter((kind) => words.includes(kind));
  return words.every((word) => kinds.some((kind) => kind === word)) ? kinds : undefined;
}

function writeOutcome(reply: ReplyWriter, outcome: EventsOutcome): void {
  if (!outcome.ok) return reply.error(`CLUSTERDOWN ${outcome.reason}`);
  const { firstIndex, lastIndex, notices } = outcome;
  writeData(reply, { first_index: firstIndex, last_index: lastIndex, events: notices.map(noticeData) });
}

function noticeData({ index, atMs, name, fields }: AnyEventNotice): ReplyData {
  const encoded = Object.entries(fields).map(([field, value]) => [field, utf8Bytes(value)] as const);
  return { index, time_ms: atMs, name, fields: Object.fromEntries(encoded) };
}
