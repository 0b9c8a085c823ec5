/** CLIENT TRACKING ON | OFF [REDIRECT id] [PREFIX prefix …] [BCAST] [OPTIN] [OPTOUT] [NOLOOP] */
import { BOUNDS, errorText, waitFor } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { onOffArgument } from '../arguments/on-off-argument.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import type { ClientSearch, TrackingMode, TrackingOptions } from '../context/client-tracking.js';
import { confirm } from '../context/confirm.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { OK } from '../context/procedure.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { unansweredText } from './client-filter.js';

const SWITCHES = ['bcast', 'optin', 'optout', 'noloop'] as const;
const DISABLE_FIRST = 'before disabling tracking for this client, and then re-enabling it with a different mode.';
const UNKNOWN_CLIENT = 'ERR The client ID you want redirect to does not exist';
const NO_OVERLAP = 'Prefixes for a single client must not overlap.';

interface Arguments {
  readonly switches: Set<(typeof SWITCHES)[number]>;
  readonly prefixes: string[];
  redirectId: number;
}

export const clientTracking = defineGatewayCommand({
  id: 1060,
  name: 'client|tracking',
  arity: -3,
  flags: ['noscript', 'loading', 'stale'],
  group: 'connection',
  since: '6.0.0',
  summary: 'Enables or disables invalidation messages for a client-side cache.',
  complexity: 'O(1) without prefixes.',
  differences: `REDIRECT finds the connections of all gateways, and refuses an id that several have. A prefix has at most ${BOUNDS.maxTrackedPrefixBytes} bytes.`,
  arguments: [
    oneOf('status', [word('ON'), word('OFF')]),
    { name: 'client-id', type: 'integer', token: 'REDIRECT', optional: true },
    { name: 'prefix', type: 'string', token: 'PREFIX', optional: true, multiple: true, repeatsToken: true },
    ...SWITCHES.map((name) => word(name.toUpperCase(), { optional: true })),
  ],
  run,
});

type Context = GatewayContext<'tracking' | 'redirects'>;

function run(context: Context): void {
  const { request, reply, session } = context;
  const { tracking } = context.services;
  const given = parseArguments(context);
  if (typeof given === 'string') return reply.error(given);
  const isOn = onOffArgument(request, 2);
  if (isOn === undefined) return reply.error(errorText('SYNTAX'));
  if (!isOn) {
    tracking.disable(session);
    return reply.ok();
  }
  const current = session.tracking?.options;
  const known = current?.prefixes ?? [];
  const refusal = modeRefusal(given, current) ?? prefixRefusal(given.prefixes, known);
  if (refusal !== undefined) return reply.error(refusal);
  const { switches, redirectId } = given;
  const mode: TrackingMode = (['bcast', 'optin', 'optout'] as const).find((name) => switches.has(name)) ?? 'default';
  const added = mode === 'bcast' && given.prefixes.length === 0 ? [''] : given.prefixes;
  const prefixes = [...new Set([...known, ...added])].toSorted();
  if (!context.hasConnection) return reply.error('ERR CLIENT TRACKING needs a RESP connection');
  const options = { mode, isNoLoop: switches.has('noloop'), redirectId, prefixes };
  if (redirectId !== 0 && context.services.redirects.reachesOthers) return enableAfterSearch(context, options);
  const error = tracking.enable(session, options);
  if (error !== undefined) reply.error(error);
  else if (tracking.awaitsConfirmation(session)) confirm(context, (done) => tracking.whenConfirmed(session, done));
  else reply.ok();
}

function enableAfterSearch(context: Context, options: TrackingOptions): void {
  const { session } = context;
  const { tracking, redirects } = context.services;
  context.proceed('server', function* ({ caller }) {
    const search = yield* redirects.find(options.redirectId, session.ownStore);
    const error = caller.cancellation() ?? searchRefusal(search) ?? tracking.enable(session, options, search.found[0]);
    if (error !== undefined) return (reply) => reply.error(error);
    yield* waitFor<void>((done) => tracking.whenConfirmed(session, done));
    return OK;
  });
}

function searchRefusal({ found, unanswered }: ClientSearch): string | undefined {
  if (found.length === 0) return unanswered.length > 0 ? unansweredText({ count: 0, unanswered }) : UNKNOWN_CLIENT;
  return found.length > 1
    ? 'ERR The client ID you want redirect to exists at several gateways: reconnect that client'
    : undefined;
}

/** Returns the options after ON or OFF, or an error text. */
function parseArguments(context: Context): Arguments | string {
  const { request } = context;
  const given: Arguments = { switches: new Set(), prefixes: [], redirectId: 0 };
  for (let i = 3; i < request.count; i++) {
    const hasValue = i + 1 < request.count;
    const name = SWITCHES.find((each) => argumentIs(request, i, each));
    if (name !== undefined) given.switches.add(name);
    else if (hasValue && argumentIs(request, i, 'prefix')) {
      const refusal = prefixLimitRefusal(request.lengths[++i], given.prefixes.length);
      if (refusal !== undefined) return refusal;
      given.prefixes.push(argumentText(request, i));
    } else if (hasValue && argumentIs(request, i, 'redirect')) {
      if (given.redirectId !== 0) return 'ERR A client can only redirect to a single other client';
      const id = integerArgument(request, ++i);
      if (id === undefined) return errorText('NOT_AN_INTEGER');
      const mayBeRemote = id > 0 && context.services.redirects.reachesOthers;
      if (!mayBeRemote && ![...context.clients()].some((client) => client.id === id)) return UNKNOWN_CLIENT;
      given.redirectId = id;
    } else return errorText('SYNTAX');
  }
  return given;
}

function prefixLimitRefusal(length: number, earlierCount: number): string | undefined {
  if (length > BOUNDS.maxTrackedPrefixBytes) return `ERR prefix exceeds ${BOUNDS.maxTrackedPrefixBytes} bytes`;
  return earlierCount < BOUNDS.maxTrackedPrefixes ? undefined : `ERR more than ${BOUNDS.maxTrackedPrefixes} prefixes`;
}

function modeRefusal({ switches, prefixes }: Arguments, current: TrackingOptions | undefined): string | undefined {
  const isBroadcast = switches.has('bcast');
  const isOptIn = switches.has('optin');
  const isOptOut = switches.has('optout');
  if (!isBroadcast && prefixes.length > 0) return 'ERR PREFIX option requires BCAST mode to be enabled';
  if (current !== undefined && isBroadcast !== (current.mode === 'bcast')) {
    return `ERR You can't switch BCAST mode on/off ${DISABLE_FIRST}`;
  }
  if (isBroadcast && (isOptIn || isOptOut)) return 'ERR OPTIN and OPTOUT are not compatible with BCAST';
  if (isOptIn && isOptOut) return "ERR You can't specify both OPTIN mode and OPTOUT mode";
  const isSwitched = (isOptIn && current?.mode === 'optout') || (isOptOut && current?.mode === 'optin');
  return isSwitched ? `ERR You can't switch OPTIN/OPTOUT mode ${DISABLE_FIRST}` : undefined;
}

function prefixRefusal(added: readonly string[], known: readonly string[]): string | undefined {
  // In sorted order, any overlap shows between two neighbours. The quadratic search only finds the pair that Redis names.
  const sorted = [...added, ...known].toSorted();
  if (!sorted.some((prefix, i) => i > 0 && prefix.startsWith(sorted[i - 1]))) return undefined;
  for (const [i, prefix] of added.entries()) {
    const overlaps = (other: string): boolean => other.startsWith(prefix) || prefix.startsWith(other);
    const old = known.find(overlaps);
    if (old !== undefined) return `ERR Prefix '${prefix}' overlaps with an existing prefix '${old}'. ${NO_OVERLAP}`;
    const other = added.slice(i + 1).find(overlaps);
    if (other !== undefined)
      return `ERR Prefix '${prefix}' overlaps with another provided prefix '${other}'. ${NO_OVERLAP}`;
  }
  return undefined;
}
