/**
 * Decides which prefixes the cluster gathers by itself: those of queues, and those of small sets of keys that transactions
 * keep using. Prefixes have one character per byte.
 */
import { parentOf } from './key-names.js';
import {
  candidatesOf,
  type Crossings,
  isMostlyPlain,
  type PlainCommands,
  sumOf,
  totalOf,
  type Traffic,
  trafficUnder,
  validPrefix,
} from './prefix-choice.js';

/** This many recent transactions under a prefix, and this share of them, must have used the same queues. */
export const MIN_QUEUE_TRANSACTIONS = 40;
const MIN_QUEUE_SHARE = 0.25;
/** Without a queue, this share must have used no new key, and the prefix may have this many keys. A cache keeps adding keys. */
const MIN_SET_SHARE = 0.9;
const MAX_SET_KEYS = 1_000;
/** A prefix of several queues or sets may have this share of requests that belong to none of them. */
const MAX_OTHER_SHARE = 0.01;
/** A queue that is just starting may send this many commands before its first transaction has committed. */
const STARTING_COMMANDS = 32;
export const MAX_AUTOMATIC_PAUSE_MS = 500;

export const REFUSALS = {
  off: 'cluster.gather_queues is off',
  clusterPorts: 'cluster ports are open, and their scans could miss moved keys',
  pressure: 'memory is short',
  restore: 'a restore or an undo is running',
  backup: 'a backup is running',
  resting: 'the last change of prefixes was too recent',
  wholeStore: 'the whole store is never gathered',
  noReuse: 'the transactions keep using neither a queue that has consumers nor the same few keys',
  largeSet: `it has no queue with consumers, and more than ${MAX_SET_KEYS} keys`,
  unmeasured: 'its keys have not been measured yet',
  plain: 'most of its requests are plain commands',
  otherTraffic: 'it has other requests beside those of the transactions',
  declined: 'an operator has removed it',
  full: 'the store has too many prefixes',
  history: 'it would end the history of those keys, which needs FORCE',
  pause: `its clients would wait for ${MAX_AUTOMATIC_PAUSE_MS} ms or longer`,
} as const;

/** The conditions of the store and the cluster that rule out any change, in the order in which they are reported. */
const OBSTACLES = ['off', 'clusterPorts', 'pressure', 'restore', 'backup', 'resting'] as const;

/** What gathering one prefix would cost, or why it cannot be gathered. */
export type Measurement = { readonly copyMs: number; readonly keys: number } | string;

type Kind = 'queue' | 'set';

export interface GatheringFacts {
  readonly traffic: Traffic;
  readonly obstacles: Readonly<Partial<Record<(typeof OBSTACLES)[number], boolean>>>;
  /** Gathering ends the history of its keys. Only a new queue is then gathered, and a known one at its first transaction. */
  readonly hasHistory: boolean;
  /** Why the owners cannot take part in a change. */
  readonly ownerFault: string | undefined;
  /** The store's prefixes of both kinds, and those that an operator has removed by name. */
  readonly own: readonly string[];
  readonly gathered: readonly string[];
  readonly declined: readonly string[];
  /** How many more prefixes may be gathered. */
  readonly freePrefixes: number;
  /** The part of a pause that does not depend on the keys. */
  readonly fixedPauseMs: number;
  readonly measurements: ReadonlyMap<string, Measurement>;
  /** Whether the decision may ask for a further one. */
  readonly mayMeasure: boolean;
}

export interface GatheringDecision {
  /** If set, measure this prefix and decide again. The other fields are then incomplete. */
  readonly toMeasure?: string;
  /** The prefixes for one switch, with their transactions. */
  readonly chosen: ReadonlyMap<string, number>;
  /** Why each other frequent prefix is left alone. */
  readonly refused: ReadonlyMap<string, string>;
}

export function decideGathering(facts: GatheringFacts): GatheringDecision {
  const { traffic, obstacles, gathered, measurements } = facts;
  const [chosen, refused] = [new Map<string, number>(), new Map<string, string>()];
  const obstacle = OBSTACLES.find((name) => obstacles[name] === true);
  let [pauseMs, freePrefixes] = [facts.fixedPauseMs, facts.freePrefixes];
  for (const prefix of optionsOf(facts)) {
    if ([...chosen.keys()].some((each) => overlaps(each, prefix))) continue;
    const added = 1 - gathered.filter((each) => each.startsWith(prefix)).length;
    const under = trafficUnder(traffic, prefix);
    const kind = kindOf(under.crossings, facts.hasHistory);
    const refusal =
      (facts.hasHistory && kind !== 'queue' ? REFUSALS.history : undefined) ??
      (obstacle === 'off' ? undefined : whyUnsuited(prefix, kind, under, facts)) ??
      (obstacle && REFUSALS[obstacle]) ??
      facts.ownerFault ??
      (added > freePrefixes ? REFUSALS.full : undefined);
    const cost = refusal ?? measurements.get(prefix) ?? (facts.mayMeasure ? undefined : REFUSALS.unmeasured);
    if (cost === undefined) return { toMeasure: prefix, chosen, refused };
    if (typeof cost === 'string') refused.set(prefix, cost);
    else if (kind === 'set' && cost.keys > MAX_SET_KEYS) refused.set(prefix, REFUSALS.largeSet);
    else if (pauseMs + cost.copyMs >= MAX_AUTOMATIC_PAUSE_MS) refused.set(prefix, REFUSALS.pause);
    else {
      chosen.set(prefix, totalOf(under.crossings));
      pauseMs += cost.copyMs;
      freePrefixes -= added;
    }
  }
  return { chosen, refused };
}

export function overlaps(a: string, b: string): boolean {
  return a.startsWith(b) || b.startsWith(a);
}

/** Returns the prefixes to try, each before those that it covers. */
function optionsOf({ traffic: { crossings }, gathered, hasHistory }: GatheringFacts): Set<string> {
  const options = candidatesOf(crossings, MIN_QUEUE_TRANSACTIONS).flatMap(({ prefix: common }) => {
    // The names of sibling queues may begin alike, as `q1` and `q2` do.
    const isWhole = common.endsWith(':') || crossings.some(({ prefix }) => prefix === common);
    const prefix = isWhole ? common : parentOf(common) || common;
    const parent = parentOf(prefix);
    return parent !== '' && gathered.some((sibling) => parentOf(sibling) === parent) ? [parent, prefix] : [prefix];
  });
  const urgent = crossings.filter(({ withKnownQueue }) => hasHistory && withKnownQueue > 0);
  return new Set([...options, ...urgent.map(({ prefix }) => prefix)]);
}

function kindOf(crossings: readonly Crossings[], hasHistory: boolean): Kind | undefined {
  const minCount = hasHistory && sumOf(crossings, 'withKnownQueue') > 0 ? 1 : MIN_QUEUE_TRANSACTIONS;
  const needed = (share: number): number => Math.max(minCount, share * totalOf(crossings));
  if (sumOf(crossings, 'withSameQueue') >= needed(MIN_QUEUE_SHARE)) return 'queue';
  return sumOf(crossings, 'withSameKeys') >= needed(MIN_SET_SHARE) ? 'set' : undefined;
}

/** `traffic` is that under the prefix. */
function whyUnsuited(
  prefix: string,
  kind: Kind | undefined,
  traffic: Traffic,
  { own, gathered, declined }: GatheringFacts,
): string | undefined {
  if (prefix === '') return REFUSALS.wholeStore;
  if (declined.some((each) => overlaps(each, prefix))) return REFUSALS.declined;
  if (validPrefix(prefix) === undefined || kind === undefined) return REFUSALS.noReuse;
  const { crossings, plain } = traffic;
  const [field, share] =
    kind === 'queue' ? (['withQueue', MIN_QUEUE_SHARE] as const) : (['withSameKeys', MIN_SET_SHARE] as const);
  const isOfKind = (name: string): boolean =>
    sumOf(
      crossings.filter((each) => each.prefix === name),
      field,
    ) >=
    (share / 2) * totalOf(trafficUnder(traffic, name).crossings);
  const members = [...new Set(crossings.map((each) => each.prefix))].filter(isOfKind);
  const isBeside =
    (places: readonly string[]) =>
    (each: { readonly prefix: string }): boolean =>
      !places.some((place) => each.prefix.startsWith(place));
  // The transactions of a queue that is gathered already are no samples, so its plain commands must not count either.
  if (isMostlyPlain({ crossings, plain: plain.filter(isBeside(gathered)) })) return REFUSALS.plain;
  const isOther = isBeside([...members, ...gathered]);
  // The keys of a set may share no more than an application's namespace, as `app:hits` and `app:total` do.
  const inTransactions = new Set(plain.filter(({ grouped }) => grouped > 0).map((each) => each.prefix));
  const isNested = (each: PlainCommands): boolean =>
    kind === 'set' &&
    each.prefix.includes(':', prefix.length) &&
    !inTransactions.has(each.prefix) &&
    isBeside(gathered)(each);
  const others =
    plain
      .filter((each) => isOther(each) || isNested(each))
      .reduce((sum, each) => sum + Math.max(0, each.others + each.grouped - STARTING_COMMANDS), 0) +
    sumOf(crossings.filter(isOther), 'commands');
  // A shorter prefix would also move the keys that an operator has placed.
  const hasOthers =
    others > MAX_OTHER_SHARE * sumOf(crossings, 'commands') || own.some((each) => overlaps(each, prefix));
  return hasOthers ? REFUSALS.otherTraffic : undefined;
}
