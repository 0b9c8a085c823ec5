/**
 * The cross-partition form of intersections and differences. The result is a part of one source, the lead: the smallest
 * of an intersection, or the first of a difference. The gateway reads the lead and looks its members up in the larger
 * sources. It then runs the command's own handler, which sees the true sizes and so adds scores in the same order.
 */
import { latin1Text } from '#libs/foundation/kernel';
import { parseDouble, ReplyReader, ReplyWriter } from '#libs/protocol/resp';
import type { Element } from '../context/collections.js';
import {
  type CrossPartitionForm,
  isErrorReply,
  type SpanningRequest,
  type Step,
  type Steps,
} from '../cross-partition/cross-partition-form.js';
import { runWithImports } from '../cross-partition/import-keys.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { type Combination, type CombineSite, siteOf } from './combine.js';
import { sendResult } from './store-result.js';

/** A source of up to this size is read whole, which can save the round trip of the lookups. */
const SMALL_SOURCE = 64;
/** A larger lead is worth reading only if copying the sources would move this many times as many members. */
const SMALL_LEAD = 1_024;
const COPY_FACTOR = 4;
const MEMBERS_PER_LOOKUP = 4_096;
/** The bytes of a member in a request, in addition to its length. */
const MEMBER_OVERHEAD_BYTES = 16;
const NO_VALUE = { valueBuffer: new Uint8Array(0), valueOffset: 0, valueLength: 0 };

type Handler = (site: CombineSite) => Outcome;

/** Returns the handler and the cross-partition form of a command's row. */
export function combining(
  combination: Combination,
  handler: (site: CombineSite, combination: Combination) => Outcome,
): Pick<StorageCommand, 'execute'> & { readonly crossPartition: CrossPartitionForm } {
  return {
    execute: (context) => handler(siteOf(context), combination),
    crossPartition: (request) => combineAcross(request, combination, (site) => handler(site, combination)),
  };
}

/** The size of a source, and those of its members that the command needs. */
class Excerpt {
  kind: 'set' | 'sorted-set' | 'other' = 'other';
  count = 0;
  readonly members: Element[] = [];
  private byName: Map<string, Element> | undefined;
  private rank = 0;

  constructor(readonly keyIndex: number) {}

  at(rank: number): Element | undefined {
    this.rank = rank;
    return this.members.at(rank);
  }

  next(): Element | undefined {
    return this.at(this.rank + 1);
  }

  find(key: Uint8Array, offset: number, length: number): Element | undefined {
    this.byName ??= new Map(
      this.members.map((each) => [latin1Text(each.keyBuffer, each.keyOffset, each.keyLength), each]),
    );
    return this.byName.get(latin1Text(key, offset, length));
  }
}

function* combineAcross(request: SpanningRequest, combination: Combination, handler: Handler): Steps {
  const { keys, words, command } = request;
  const isStore = command.flags.includes('write');
  if (combination === 'union') return yield* runWithImports(request, keys[0]);
  const byName = new Map<string, Excerpt>();
  const byIndex = new Map<number, Excerpt>();
  for (const index of isStore ? keys.slice(1) : keys) {
    const name = latin1Text(words[index], 0, words[index].length);
    if (!byName.has(name)) byName.set(name, new Excerpt(index));
    byIndex.set(index, byName.get(name) as Excerpt);
  }
  const sources = [...byName.values()];
  yield* readSizes(request, sources);
  const lead = combination === 'difference' ? sources[0] : sources.reduce((a, b) => (b.count < a.count ? b : a));
  const hasResult = lead.count > 0 && sources.every(({ kind }) => kind !== 'other');
  if (hasResult && (isCopyCheaper(request, lead, sources) || !(yield* readMembers(request, lead, sources))))
    return yield* runWithImports(request, keys[0]);
  return yield* finish(request, byIndex, handler);
}

function* readSizes(request: SpanningRequest, sources: readonly Excerpt[]): Steps<void> {
  const names = request.command.group === 'set' ? ['scard'] : ['scard', 'zcard'];
  const replies = yield sources.flatMap(({ keyIndex }) => names.map((name) => read(request, keyIndex, name)));
  const reader = new ReplyReader();
  replies.forEach((reply, nth) => {
    if (isErrorReply(reply)) return;
    const source = sources[Math.floor(nth / names.length)];
    reader.open(reply, 0, reply.length);
    source.kind = nth % names.length === 0 ? 'set' : 'sorted-set';
    source.count = reader.integer;
  });
}

/** A copy moves the sources that are not in the partition of the request's first key. */
function isCopyCheaper(request: SpanningRequest, lead: Excerpt, sources: readonly Excerpt[]): boolean {
  const partitionOf = (index: number): number => request.partitionOf(request.words[index]);
  const home = partitionOf(request.keys[0]);
  const copied = sources.reduce((sum, { keyIndex, count }) => sum + (partitionOf(keyIndex) === home ? 0 : count), 0);
  return lead.count > SMALL_LEAD && copied < COPY_FACTOR * lead.count;
}

/** Returns false if the lookups would exceed the transaction's limit. */
function* readMembers(request: SpanningRequest, lead: Excerpt, sources: readonly Excerpt[]): Steps<boolean> {
  const maxWhole = Math.max(lead.count, SMALL_SOURCE);
  const small = sources.filter(({ count }) => count > 0 && count <= maxWhole);
  const large = sources.filter(({ count }) => count > maxWhole);
  const replies = yield small.map(({ kind, keyIndex }) =>
    kind === 'set' ? read(request, keyIndex, 'smembers') : read(request, keyIndex, 'zrange', ['0', '-1', 'withscores']),
  );
  small.forEach((source, nth) => addAll(source, replies[nth]));
  const bytes = lead.members.reduce((sum, { keyLength }) => sum + keyLength + MEMBER_OVERHEAD_BYTES, 0);
  if (bytes * large.length > request.context.maxBytes) return false;
  const lookups: { source: Excerpt; asked: Element[]; step: Step }[] = [];
  for (let at = 0; at < lead.members.length && large.length > 0; at += MEMBERS_PER_LOOKUP) {
    const asked = lead.members.slice(at, at + MEMBERS_PER_LOOKUP);
    const names = asked.map(({ keyBuffer, keyOffset, keyLength }) =>
      keyBuffer.subarray(keyOffset, keyOffset + keyLength),
    );
    for (const source of large) {
      const step = read(request, source.keyIndex, source.kind === 'set' ? 'smismember' : 'zmscore', names);
      lookups.push({ source, asked, step });
    }
  }
  const answers = yield lookups.map(({ step }) => step);
  lookups.forEach(({ source, asked }, nth) => addFound(source, asked, answers[nth]));
  return true;
}

/** Runs the handler. A missing source sends its `keymiss` notification last, because a copy would send it too. */
function* finish(request: SpanningRequest, sources: ReadonlyMap<number, Excerpt>, handler: Handler): Steps {
  const reply = new ReplyWriter();
  reply.version = request.context.isResp3 ? 3 : 2;
  let hasMissed = false;
  handler({
    request: request.request,
    reply,
    open(keyIndex) {
      const source = sources.get(keyIndex) as Excerpt;
      if (source.kind === 'other') return undefined;
      hasMissed ||= source.count === 0;
      return { collection: source, hasScores: source.kind !== 'set', weight: 1 };
    },
    store: (result) => sendResult(reply, result),
    hashSeed: () => 0,
  });
  const computed = reply.toBytes();
  const missing = hasMissed ? [...sources.values()].filter(({ kind, count }) => kind !== 'other' && count === 0) : [];
  const steps = missing.map(({ keyIndex }) => request.step(keyIndex, ['exists', request.words[keyIndex]]));
  const isStored = request.command.flags.includes('write') && !isErrorReply(computed);
  const replies = yield isStored ? [...steps, request.storingStep(1, computed)] : steps;
  return isStored ? replies[steps.length] : computed;
}

function read(
  request: SpanningRequest,
  keyIndex: number,
  name: string,
  rest: readonly (string | Uint8Array)[] = [],
): Step {
  return request.step(keyIndex, [name, request.words[keyIndex], ...rest], { isSilent: true, isResp3: false });
}

function addAll({ kind, members }: Excerpt, reply: Uint8Array): void {
  let name: Omit<Element, 'score'> | undefined;
  for (const { contentOffset: keyOffset, contentLength: keyLength } of elementsOf(reply)) {
    if (name !== undefined) {
      members.push({ ...name, score: parseDouble(reply, keyOffset, keyLength) as number });
      name = undefined;
    } else if (kind === 'set') members.push({ keyBuffer: reply, keyOffset, keyLength, ...NO_VALUE, score: 0 });
    else name = { keyBuffer: reply, keyOffset, keyLength, ...NO_VALUE };
  }
}

function addFound({ kind, members }: Excerpt, asked: readonly Element[], reply: Uint8Array): void {
  let nth = 0;
  for (const { isNull, integer, contentOffset, contentLength } of elementsOf(reply)) {
    const member = asked[nth++];
    if (isNull || integer === 0) continue;
    members.push(
      kind === 'set' ? member : { ...member, score: parseDouble(reply, contentOffset, contentLength) as number },
    );
  }
}

/** Each element overwrites the one before it. */
function* elementsOf(reply: Uint8Array): Iterable<ReplyReader> {
  const [list, element] = [new ReplyReader(), new ReplyReader()];
  for (list.open(reply, 0, reply.length); list.next(); yield element)
    element.open(reply, list.elementOffset, list.elementOffset + list.elementLength);
}
