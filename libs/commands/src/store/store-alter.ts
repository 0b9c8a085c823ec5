import {
  alteredStore,
  evictsMore,
  gatheringOf,
  hasLists,
  type PrefixLists,
  QUEUE_AT_RISK,
  QUEUE_PREFIXES,
  sharedFailoverWarning,
  type StoreChanges,
  type TableStore,
  togetherFaults,
  withOwnPrefixes,
  withoutPrefixes,
} from '#libs/control/cluster';
import { type Task, utf8Text } from '#libs/foundation/kernel';
import { fieldsOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import type { Procedure } from '../context/procedure.js';
import { failWith } from '../context/replies.js';
import { argumentBytes, argumentIs, argumentText, type Request } from '../arguments/request.js';
import { writeData } from '../context/reply-data.js';
import { word } from '../table/argument-docs.js';
import { applyChanges, changeCluster, okWithWarning } from './change-reply.js';
import { STORE_OPTION_DOCS } from './store-option-docs.js';
import { storeOptions } from './store-options.js';
import { namedStore, type Use } from '../table/request-uses.js';

const LIKE_SWITCH = /^-{0,2}(?:dry[-_]?run|force)$/i;
const MISPLACED_SWITCH =
  'ERR STORE ALTER: DRYRUN and FORCE come last, spelled that way; for a prefix of such a name, repeat TOGETHER before it';
/** What a confined user may change without {@link SETS_LIMITS}. The store's limits bound the cost of each. */
const TEAM_FIELDS: readonly string[] = [
  'changes',
  'historyMs',
  'isHistoryAmbiguous',
  'together',
] satisfies (keyof StoreChanges)[];
const SETS_LIMITS: Use = {
  kind: 'command',
  name: 'store|create',
  shown: 'store|alter with other options than CHANGES, HISTORY and TOGETHER',
};

/** STORE ALTER name option value …: changes a store on every node while it is in use. */
export const storeAlter = defineGatewayCommand({
  id: 912,
  name: 'store|alter',
  arity: -4,
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: rightsOfAlter,
  summary: 'Changes a store. Omitted options keep their values.',
  complexity:
    'O(1); a lower limit, another policy or more replicas take effect in steps. O(N) for other TOGETHER prefixes, or to look for a job queue before the store evicts more, where N is the number of keys.',
  arguments: [
    { name: 'name', type: 'string' },
    ...STORE_OPTION_DOCS,
    word('NOTOGETHER', { optional: true }),
    { name: 'removed-prefix', type: 'string', optional: true, multiple: true },
    ...['DRYRUN', 'FORCE'].map((name) => word(name, { optional: true })),
  ],
  run,
});

/** Without options, the request stands for any change, as on REST. Invalid options change nothing, and get their own error. */
function rightsOfAlter(request: Request, selected: string, ownStore?: string): readonly Use[] {
  const uses = namedStore(2)(request, selected);
  if (ownStore === undefined) return uses;
  if (request.count <= 3) return [...uses, SETS_LIMITS];
  const { changes } = parse(request);
  const isForTeams = typeof changes === 'string' || Object.keys(changes).every((field) => TEAM_FIELDS.includes(field));
  return isForTeams ? uses : [...uses, SETS_LIMITS];
}

interface Alteration {
  readonly changes: StoreChanges | string;
  readonly switches: readonly string[];
  /** The number of arguments before the switches. */
  readonly count: number;
  readonly isRemoval: boolean;
}

function parse(request: Request): Alteration {
  const { buffer, offsets, lengths } = request;
  const switches = switchesOf(request);
  const count = request.count - switches.length;
  const isRemoval = argumentIs(request, 3, 'notogether');
  const changes = isRemoval ? removedPrefixes(request, count) : storeOptions({ buffer, offsets, lengths, count }, 3);
  return { changes, switches, count, isRemoval };
}

function run(context: GatewayContext<'relocations'>): void {
  const { request } = context;
  const { changes, switches, count, isRemoval } = parse(request);
  if (request.count === 4 && !isRemoval)
    return void failWith(context, "ERR wrong number of arguments for 'store|alter' command");
  if (typeof changes === 'string') return void failWith(context, `ERR STORE ALTER: ${changes}`);
  const name = argumentText(request, 2);
  const stores = context.stores();
  const store = stores.find((each) => each.name === name);
  const { together, ...others } = changes;
  const [isDryRun, isForced] = [switches.includes('dryrun'), switches.includes('force')];
  const isOnlyPrefixes = together !== undefined && Object.keys(others).length === 0;
  if (isDryRun && !isOnlyPrefixes)
    return void failWith(
      context,
      'ERR STORE ALTER: DRYRUN applies to TOGETHER or NOTOGETHER, without any other option',
    );
  const edit = (from: TableStore): PrefixLists =>
    (isRemoval && count > 4 ? withoutPrefixes : withOwnPrefixes)(from, together ?? []);
  if (store !== undefined && isOnlyPrefixes && (isDryRun || !hasLists(store, edit(store)))) {
    if (hasMisplacedSwitch(request, count)) return void failWith(context, MISPLACED_SWITCH);
    const isConfined = context.session.ownStore !== undefined;
    return context.proceed(store, function* (procedure) {
      const { keys, bytes, pauseMs, endsHistory, needsForce } = yield* context.services.relocations.run(procedure, {
        edit,
        isDryRun,
        isForced,
        isLimited: isConfined && procedure.caller.refusal([SETS_LIMITS], true) !== undefined,
      });
      return (reply) => {
        const fields = {
          keys,
          bytes,
          pause_ms: pauseMs,
          ends_history: Number(endsHistory),
          needs_force: Number(needsForce),
        };
        if (isDryRun) writeData(reply, fields);
        else reply.ok();
      };
    });
  }
  if (store !== undefined && isRemoval && count > 4) return context.reply.ok();
  const madeDurable = changes.durable === true ? store : undefined;
  const warning = madeDurable && sharedFailoverWarning(alteredStore(madeDurable, changes), stores);
  const change = { type: 'AlterStore', name, changes } as const;
  if (store === undefined || isForced || !evictsMore(store, changes))
    return changeCluster(context, [change], okWithWarning(warning));
  context.proceed(store, function* (procedure) {
    if (yield* hasQueue(procedure)) throw new RespError(`ERR STORE ALTER: ${QUEUE_AT_RISK}; add FORCE to accept that`);
    yield* applyChanges(procedure, [change]);
    return okWithWarning(warning);
  });
}

function* hasQueue(procedure: Procedure): Task<boolean> {
  if (gatheringOf(procedure.store).prefixes.length > 0) return true;
  for (const prefix of QUEUE_PREFIXES) {
    const report = yield* procedure.run(['MEMORY', 'PREFIXES', 'PREFIX', prefix, 'COUNT', '1'], { repeats: 'never' });
    if (Number(fieldsOf(report).get('bytes')) > 0) return true;
  }
  return false;
}

/** Returns the prefixes after NOTOGETHER. */
function removedPrefixes(request: Request, count: number): ReturnType<typeof storeOptions> {
  const together = Array.from({ length: count - 4 }, (_, i) => utf8Text(argumentBytes(request, 4 + i)));
  const names = ['NOTOGETHER', ...STORE_OPTION_DOCS.map(({ token }) => token)];
  const option = together.find((prefix) => names.includes(prefix.toUpperCase()));
  if (option !== undefined) return `NOTOGETHER takes prefixes, and no other option such as ${option}`;
  return togetherFaults(together).at(0) ?? { together };
}

/** Returns the DRYRUN and FORCE at the end. The word after TOGETHER is always a prefix. */
function switchesOf(request: Request): string[] {
  const found: string[] = [];
  for (let at = request.count - 1; at > 3 && !followsTogether(request, at); at--) {
    const name = ['dryrun', 'force'].find((each) => argumentIs(request, at, each));
    if (name === undefined) break;
    found.push(name);
  }
  return found;
}

/** Such a word would be taken as a prefix, so an intended dry run would move keys. */
function hasMisplacedSwitch(request: Request, count: number): boolean {
  for (let at = 4; at < count; at++)
    if (LIKE_SWITCH.test(argumentText(request, at)) && !followsTogether(request, at)) return true;
  return false;
}

/** Whether the word before is the option TOGETHER, and not a prefix of that name. */
function followsTogether(request: Request, at: number): boolean {
  let first = at;
  while (first > 3 && argumentIs(request, first - 1, 'together')) first--;
  return (at - first) % 2 === 1;
}
