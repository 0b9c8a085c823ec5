/** Decides which prefixes the cluster gathers by itself. Prefixes have one character per byte. */
import { parentOf } from './key-names.js';
import {
  candidatesOf,
  isMostlyPlain,
  sumOf,
  totalOf,
  type Traffic,
  trafficUnder,
  validPrefix,
} from './prefix-choice.js';

/** This many recent transactions under a prefix, and this share of them, must have used the same queues. */
export const MIN_QUEUE_TRANSACTIONS = 40;
const MIN_QUEUE_SHARE = 0.25;
/** A prefix of several queues may have this share of requests that belong to none of them. */
const MAX_OTHER_SHARE = 0.01;
/** A queue that is just starting may send this many commands before its first transaction has committed. */
const STARTING_COMMANDS = 32;
export const MAX_AUTOMATIC_PAUSE_MS = 500;
/** Each measurement passes over all keys of the store. */
const MAX_MEASUREMENTS = 8;

export const REFUSALS = {
  off: 'cluster.gather_queues is off',
  clusterPorts: 'cluster ports are open, and their scans could miss moved keys',
  pressure: 'memory is short',
  restore: 'a restore or an undo is running',
  backup: 'a backup is running',
  resting: 'the last change of prefixes was too recent',
  wholeStore: 'the whole store is never gathered',
  noQueue: 'the transactions do not keep using the same list, sorted set or stream',
  plain: 'most of its requests are plain commands',
  otherTraffic: 'it has other requests beside those of queues',
  declined: 'an operator has removed it',
  full: 'the store has too many prefixes',
  history: 'it would end the history of those keys, which needs FORCE',
  pause: `its clients would wait for ${MAX_AUTOMATIC_PAUSE_MS} ms or longer`,
} as const;

/** The conditions of the store and the cluster that rule out any change, in the order in which they are reported. */
const OBSTACLES = ['history', 'off', 'clusterPorts', 'pressure', 'restore', 'backup', 'resting'] as const;

/** What gathering one prefix would cost, or why it cannot be gathered. */
export type Measurement = { readonly copyMs: number } | string;

export interface GatheringFacts {
  readonly traffic: Traffic;
  readonly obstacles: Readonly<Partial<Record<(typeof OBSTACLES)[number], boolean>>>;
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
  let [pauseMs, freePrefixes, measured] = [facts.fixedPauseMs, facts.freePrefixes, 0];
  for (const prefix of optionsOf(facts)) {
    if ([...chosen.keys()].some((each) => overlaps(each, prefix))) continue;
    const added = 1 - gathered.filter((each) => each.startsWith(prefix)).length;
    const refusal =
      (obstacle === 'history' || obstacle === 'off' ? undefined : whyNoQueue(prefix, facts)) ??
      (obstacle && REFUSALS[obstacle]) ??
      facts.ownerFault ??
      (added > freePrefixes || ++measured > MAX_MEASUREMENTS ? REFUSALS.full : undefined);
    const cost = refusal ?? measurements.get(prefix);
    if (cost === undefined) return { toMeasure: prefix, chosen, refused };
    if (typeof cost === 'string') refused.set(prefix, cost);
    else if (pauseMs + cost.copyMs >= MAX_AUTOMATIC_PAUSE_MS) refused.set(prefix, REFUSALS.pause);
    else {
      chosen.set(prefix, totalOf(trafficUnder(traffic, prefix).crossings));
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
function optionsOf({ traffic: { crossings }, gathered }: GatheringFacts): Set<string> {
  const options = candidatesOf(crossings, MIN_QUEUE_TRANSACTIONS).flatMap(({ prefix: common }) => {
    // The names of sibling queues may begin alike, as `q1` and `q2` do.
    const isWhole = common.endsWith(':') || crossings.some(({ prefix }) => prefix === common);
    const prefix = isWhole ? common : parentOf(common) || common;
    const parent = parentOf(prefix);
    return parent !== '' && gathered.some((sibling) => parentOf(sibling) === parent) ? [parent, prefix] : [prefix];
  });
  return new Set(options);
}

function whyNoQueue(prefix: string, { traffic: all, own, gathered, declined }: GatheringFacts): string | undefined {
  if (prefix === '') return REFUSALS.wholeStore;
  if (declined.some((each) => overlaps(each, prefix))) return REFUSALS.declined;
  const traffic = trafficUnder(all, prefix);
  const { crossings, plain } = traffic;
  const needed = Math.max(MIN_QUEUE_TRANSACTIONS, MIN_QUEUE_SHARE * totalOf(crossings));
  if (validPrefix(prefix) === undefined || sumOf(crossings, 'withSameQueue') < needed) return REFUSALS.noQueue;
  const isQueue = (name: string): boolean =>
    sumOf(
      crossings.filter((each) => each.prefix === name),
      'withQueue',
    ) >=
    (MIN_QUEUE_SHARE / 2) * totalOf(trafficUnder(traffic, name).crossings);
  const queues = [...new Set(crossings.map((each) => each.prefix))].filter(isQueue);
  const isBeside =
    (places: readonly string[]) =>
    (each: { readonly prefix: string }): boolean =>
      !places.some((place) => each.prefix.startsWith(place));
  // The transactions of a queue that is gathered already are no samples, so its plain commands must not count either.
  if (isMostlyPlain({ crossings, plain: plain.filter(isBeside(gathered)) })) return REFUSALS.plain;
  const isOther = isBeside([...queues, ...gathered]);
  const others =
    plain.filter(isOther).reduce((sum, each) => sum + Math.max(0, each.others + each.grouped - STARTING_COMMANDS), 0) +
    sumOf(crossings.filter(isOther), 'commands');
  // A shorter prefix would also move the keys that an operator has placed.
  const hasOthers =
    others > MAX_OTHER_SHARE * sumOf(crossings, 'commands') || own.some((each) => overlaps(each, prefix));
  return hasOthers ? REFUSALS.otherTraffic : undefined;
}
