/** Parses the options of STORE CREATE and STORE ALTER, in any order, into changes of a store definition. */
import {
  CHANGE_LEVELS,
  CLUSTER_LIMITS,
  CONFLICT_POLICIES,
  CONSISTENCY_LEVELS,
  EVICTION_SCOPES,
  FAILOVER_MODES,
  isTogetherPrefix,
  isTtlPrefix,
  POLICY_CHOICES,
  policyByName,
  STORE_ENGINES,
  STORE_NUMBERS,
  STORE_TYPES,
  TOGETHER_PREFIX_ADVICE,
  TTL_PREFIX_ADVICE,
  type StoreChanges,
  type StoreNumber,
  type TtlPrefixChange,
} from '#libs/control/cluster';
import { isAmbiguousRetention, parseDuration } from '#libs/data/history';
import { equalBytes, parseByteSize, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentBytes, argumentIs, argumentText, quotedText, type Request } from '../arguments/request.js';

/** The limit on the options of one command. Further options could only be repetitions. */
const MAX_OPTIONS = 64;
const MAX_QUOTED = 64;

type Draft = { -readonly [Field in keyof StoreChanges]: StoreChanges[Field] };
/** Reads an option's arguments from `at` on. If they are invalid, returns a description of the allowed values. */
type Reader = (draft: Draft, request: Request, at: number) => string | undefined;

interface Option {
  readonly name: string;
  readonly argumentCount: number;
  /** Whether the option may be repeated, each time for a different subject. */
  readonly isMultiple?: boolean;
  /** Whether the option takes further values, up to the next option's name. */
  readonly isVariadic?: boolean;
  readonly read: Reader;
}

const OPTIONS: readonly Option[] = [
  { name: 'TYPE', argumentCount: 1, read: choice('type', STORE_TYPES) },
  { name: 'MAXMEMORY', argumentCount: 1, read: bytes('memoryLimitBytes') },
  { name: 'POLICY', argumentCount: 1, read: policy },
  { name: 'SCOPE', argumentCount: 1, read: choice('evictionScope', EVICTION_SCOPES) },
  { name: 'TTL', argumentCount: 1, read: integer('defaultTtlMs') },
  { name: 'TTLPREFIX', argumentCount: 2, isMultiple: true, read: ttlPrefix },
  { name: 'IDLE', argumentCount: 1, read: integer('idleTtlMs') },
  { name: 'MAXTTL', argumentCount: 1, read: integer('maxTtlMs') },
  { name: 'TIMESTAMPS', argumentCount: 1, read: yesOrNo('timestamps') },
  { name: 'REPLICAS', argumentCount: 1, read: integer('replicas') },
  { name: 'CHANGES', argumentCount: 1, read: choice('changes', CHANGE_LEVELS) },
  { name: 'ENGINE', argumentCount: 1, read: choice('engine', STORE_ENGINES) },
  { name: 'MAXDISK', argumentCount: 1, read: bytes('maxDiskBytes') },
  { name: 'HISTORY', argumentCount: 1, read: history },
  { name: 'MAXHISTORY', argumentCount: 1, read: bytes('maxHistoryBytes') },
  { name: 'CONSISTENCY', argumentCount: 1, read: choice('consistency', CONSISTENCY_LEVELS) },
  { name: 'FAILOVER', argumentCount: 1, read: choice('failover', FAILOVER_MODES) },
  { name: 'CONFLICTS', argumentCount: 1, read: choice('conflicts', CONFLICT_POLICIES) },
  { name: 'REPLICA-STALENESS-MS', argumentCount: 1, read: integer('replicaStalenessMs') },
  { name: 'FILTER', argumentCount: 1, read: filter },
  { name: 'NEAR-FILTER-STALENESS-MS', argumentCount: 1, read: nearStaleness },
  { name: 'DURABLE', argumentCount: 1, read: yesOrNo('durable') },
  { name: 'TOGETHER', argumentCount: 1, isMultiple: true, isVariadic: true, read: together },
];

export const STORE_OPTION_NAMES: readonly string[] = OPTIONS.map(({ name }) => name);

/** Parses the options from argument `first` on. Returns a readable error text if they are invalid. */
export function storeOptions(request: Request, first: number, isNew = false): StoreChanges | string {
  const draft: Draft = {};
  const given = new Map<string, number>();
  let at = first;
  let variadic: Option | undefined;
  for (let options = 0; at < request.count; options++) {
    // After TOGETHER, the word is a prefix.
    if (isNew && draft.together === undefined && argumentIs(request, at, 'notogether')) {
      given.set('NOTOGETHER', at++);
      continue;
    }
    const named = optionAt(request, at, variadic !== undefined);
    const option = named ?? variadic;
    if (option === undefined || options >= MAX_OPTIONS) {
      return `unknown option '${quotedText(request, at, MAX_QUOTED)}'; use ${STORE_OPTION_NAMES.join(', ')}`;
    }
    if (named !== undefined) at++;
    if (at + option.argumentCount > request.count) return `${option.name}: its value is missing`;
    if (given.has(option.name) && option.isMultiple !== true) return `${option.name}: is given twice`;
    given.set(option.name, at);
    const advice = option.read(draft, request, at);
    if (advice !== undefined) return `${asWritten(option, request, at)}: ${advice}`;
    at += option.argumentCount;
    variadic = option.isVariadic === true ? option : undefined;
  }
  if (given.has('NOTOGETHER') && given.has('TOGETHER')) return 'NOTOGETHER: cannot be combined with TOGETHER';
  if (given.has('NOTOGETHER')) draft.together = [];
  return scopeFault(request, given) ?? draft;
}

/** In a TOGETHER list, `durable` is a prefix unless `yes` or `no` follows. */
function optionAt(request: Request, at: number, isInList: boolean): Option | undefined {
  const option = OPTIONS.find(({ name }) => argumentIs(request, at, name.toLowerCase()));
  if (!isInList || option?.name !== 'DURABLE') return option;
  return at + 1 < request.count && isYesOrNo(request, at + 1) ? option : undefined;
}

function isYesOrNo(request: Request, at: number): boolean {
  return argumentIs(request, at, 'yes') || argumentIs(request, at, 'no');
}

/** Formats an option with the arguments that the client gave, such as `TTLPREFIX 'price:' 'never'`. */
function asWritten({ name, argumentCount }: Option, request: Request, at: number): string {
  const given = Array.from({ length: argumentCount }, (_, i) => `'${quotedText(request, at + i, MAX_QUOTED)}'`);
  return [name, ...given].join(' ');
}

/** A Redis policy name implies which entries may be evicted. Returns an error if another option contradicts that. */
function scopeFault(request: Request, given: ReadonlyMap<string, number>): string | undefined {
  const [policyAt, scopeAt] = [given.get('POLICY'), given.get('SCOPE')];
  if (policyAt === undefined || scopeAt === undefined) return undefined;
  const name = argumentText(request, policyAt);
  const implied = policyByName(name)?.evictionScope;
  if (implied === undefined || argumentIs(request, scopeAt, implied)) return undefined;
  return `SCOPE '${quotedText(request, scopeAt, MAX_QUOTED)}': use ${implied}, as the policy ${name} says`;
}

type ChoiceField = 'type' | 'evictionScope' | 'consistency' | 'failover' | 'conflicts' | 'changes' | 'engine';

function choice<Field extends ChoiceField>(field: Field, names: readonly NonNullable<StoreChanges[Field]>[]): Reader {
  return (draft, request, at) => {
    const name = names.find((each) => argumentIs(request, at, each));
    if (name === undefined) return `use ${names.join(', ')}`;
    draft[field] = name as Draft[Field];
    return undefined;
  };
}

function bytes(field: 'memoryLimitBytes' | 'maxDiskBytes' | 'maxHistoryBytes'): Reader {
  return (draft, request, at) => {
    const size = allowed(field, parseByteSize(argumentText(request, at)));
    if (size === undefined) return `${STORE_NUMBERS[field].advice} bytes, such as 100mb or 1.5gb`;
    draft[field] = size;
    return undefined;
  };
}

function integer(field: 'defaultTtlMs' | 'idleTtlMs' | 'maxTtlMs' | 'replicas' | 'replicaStalenessMs'): Reader {
  return (draft, request, at) => {
    const value = allowed(field, integerArgument(request, at));
    if (value === undefined) return STORE_NUMBERS[field].advice;
    draft[field] = value;
    return undefined;
  };
}

function policy(draft: Draft, request: Request, at: number): string | undefined {
  const found = policyByName(argumentText(request, at));
  if (found === undefined) return `use ${POLICY_CHOICES.join(', ')}`;
  draft.policy = found.policy;
  if (found.evictionScope !== undefined) draft.evictionScope = found.evictionScope;
  return undefined;
}

/** How far back the history reaches: `OFF`, milliseconds, or a time with its unit such as `24h`. */
function history(draft: Draft, request: Request, at: number): string | undefined {
  const isOff = argumentIs(request, at, 'off');
  const ms = isOff ? 0 : allowed('historyMs', parseDuration(argumentText(request, at)));
  if (ms === undefined) return `${STORE_NUMBERS.historyMs.advice}, a time such as 24h or 7d, or OFF`;
  draft.historyMs = ms;
  if (ms > 0 && isAmbiguousRetention(argumentText(request, at))) draft.isHistoryAmbiguous = true;
  return undefined;
}

/** Returns undefined if the argument is not valid UTF-8. */
function utf8Argument(request: Request, at: number): string | undefined {
  const bytes = argumentBytes(request, at);
  const text = utf8Text(bytes);
  const back = utf8Bytes(text);
  return back.length === bytes.length && equalBytes(back, 0, bytes, 0, bytes.length) ? text : undefined;
}

function together(draft: Draft, request: Request, at: number): string | undefined {
  const prefix = utf8Argument(request, at);
  if (prefix === undefined || !isTogetherPrefix(prefix)) return TOGETHER_PREFIX_ADVICE;
  const { maxTogetherPrefixes } = CLUSTER_LIMITS;
  draft.together = [...(draft.together ?? []), prefix];
  return draft.together.length > maxTogetherPrefixes ? `use at most ${maxTogetherPrefixes} prefixes` : undefined;
}

function ttlPrefix(draft: Draft, request: Request, at: number): string | undefined {
  const prefix = utf8Argument(request, at);
  if (prefix === undefined) return 'use a prefix in UTF-8';
  if (!isTtlPrefix(prefix)) return `${TTL_PREFIX_ADVICE} as the prefix`;
  const isOff = argumentIs(request, at + 1, 'off');
  const ttlMs = isOff ? undefined : allowed('ttlPrefixes.ttlMs', integerArgument(request, at + 1));
  if (!isOff && ttlMs === undefined) {
    return `${STORE_NUMBERS['ttlPrefixes.ttlMs'].advice}, or OFF to take the prefix away`;
  }
  const changes: TtlPrefixChange[] = [...(draft.ttlPrefixChanges ?? []), { prefix, ttlMs }];
  draft.ttlPrefixChanges = changes;
  return undefined;
}

function yesOrNo(field: 'timestamps' | 'durable'): Reader {
  return (draft, request, at) => {
    if (!isYesOrNo(request, at)) return 'use yes or no';
    draft[field] = argumentIs(request, at, 'yes');
    return undefined;
  };
}

/** Parses `OFF`, `ON`, or a rate, which also enables the filter. */
function filter(draft: Draft, request: Request, at: number): string | undefined {
  const enabled = !argumentIs(request, at, 'off');
  if (!enabled || argumentIs(request, at, 'on')) {
    draft.filter = { ...draft.filter, enabled };
    return undefined;
  }
  const falsePositiveRate = rateArgument(request, at);
  if (falsePositiveRate === undefined) return `${STORE_NUMBERS['filter.falsePositiveRate'].advice}, ON or OFF`;
  draft.filter = { ...draft.filter, enabled, falsePositiveRate };
  return undefined;
}

function nearStaleness(draft: Draft, request: Request, at: number): string | undefined {
  const nearStalenessMs = nearStalenessArgument(request, at);
  if (nearStalenessMs === undefined) return STORE_NUMBERS['filter.nearStalenessMs'].advice;
  draft.filter = { ...draft.filter, nearStalenessMs };
  return undefined;
}

const RATE = /^[0-9]*\.?[0-9]+(e-?[0-9]+)?$/i;

/** Parses a filter's false positive rate, given as a decimal fraction. Returns undefined if it is invalid. */
export function rateArgument(request: Request, at: number): number | undefined {
  const text = quotedText(request, at, MAX_QUOTED);
  return allowed('filter.falsePositiveRate', RATE.test(text) ? Number(text) : undefined);
}

/** Parses the staleness bound of near filters. Returns undefined if it is invalid. */
export function nearStalenessArgument(request: Request, at: number): number | undefined {
  return allowed('filter.nearStalenessMs', integerArgument(request, at));
}

function allowed(field: StoreNumber, value: number | undefined): number | undefined {
  return value !== undefined && STORE_NUMBERS[field].allows(value) ? value : undefined;
}
