/**
 * The one place where a gateway learns of slow requests. The router reports each slow operation, whether it was answered
 * or failed. A command that is split into sub-requests is recorded when its last sub-request ends, and one that runs in steps is
 * reported as a whole. The command runner reports the commands that the gateway executes itself.
 */
import { type CommandRow, type Request, requestOfWords, shownWords, SLOW_LOG_WORDS } from '#libs/commands';
import { DecodeError, hasHeadroom, hexText, latin1Bytes } from '#libs/foundation/kernel';
import type { TraceContext } from '#libs/foundation/ports';
import { RequestScanner } from '#libs/protocol/resp';
import { decodeRequestContext, OperationsReader, type ScannedCalls } from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import { type CostOwner, costOwnerOf } from '../context/node-costs.js';
import type { RoutedOperations, SlowOperations, EndedCommand, TimedCommand } from '../routing/router-events.js';
import type { InFlightFrame } from '../in-flight/node-link.js';
import { GatewaySession } from '../sessions/gateway-session.js';
import { clientAddress } from '../sessions/client-address.js';
import type { LatencyEvents } from './latency-events.js';
import { PipelineShares } from './pipeline-shares.js';
import type { SlowLog } from './slow-log.js';
import { SlowTransactions } from './slow-transactions.js';

/**
 * Under overload every request is slow, and recording them all would add to the load. The limit applies to each node
 * separately, so that the requests of a stalled node are not crowded out. It does not apply at a threshold of 0.
 */
const MAX_RECORDS_PER_SECOND = 200;
/** A reader and a scanner retain their buffer, so a longer record gets its own. */
const MAX_RETAINED_BYTES = 64 * 1024;
/** Commands that wait on purpose, or that the gateway sends for its own needs. */
const UNTIMED = new Set(['wait', 'hc.awaitothers', 'hc.awaitreplicas', 'hc.filtercopy', 'hc.nodestats']);

/** A request that took at least `slowlog-log-slower-than`. */
export interface SlowRequest {
  readonly command: CommandRow;
  /** Monotonic time at which the gateway read the command. */
  readonly startedMs: number;
  readonly durationMs: number;
  /** Undefined if the client is not known. */
  readonly session: GatewaySession | undefined;
  /** The storage node that was to execute it. Empty for a gateway command, if its partition has no primary, or if no single step was the cause. */
  readonly nodeId: string;
  readonly store: string;
  /** The operation's slot in the router, valid during the hook only, and its partition. Each is -1 if there is none. */
  readonly slot: number;
  readonly partition: number;
  /** The first word of the error reply, such as `TIMEOUT`. Empty if the request succeeded. */
  readonly error: string;
  /** In hex. Empty if the request was not sampled; the hook may then set it. */
  traceId: string;
}

/** A command that the gateway executes itself, captured while its arguments are still valid. */
export interface LocalCommand extends TimedCommand {
  readonly words: readonly string[];
}

export interface SlowRequestsParts extends GatewayBase {
  readonly log: SlowLog;
  readonly events: LatencyEvents;
}

export class SlowRequests implements SlowOperations {
  /** The slow-request hook. It is called before the request enters the slow log. */
  onSlow: (request: SlowRequest) => void = () => undefined;
  readonly shares: PipelineShares;
  /** By command id, 1 for those whose duration counts, or 2 if they are also `fast`. */
  private readonly timed: Uint8Array;
  /** The requests recorded in the current second, by node id. */
  private readonly recorded = new Map<string, number>();
  private second = 0;
  private readonly parsers = newParsers();
  private readonly transactions: SlowTransactions;

  constructor(private readonly parts: SlowRequestsParts) {
    this.shares = new PipelineShares(parts.statistics.requests, parts.statistics.costs);
    this.transactions = new SlowTransactions(parts.commands, parts.statistics.costs);
    this.timed = new Uint8Array(parts.commands.maxId + 1);
    for (const { id, name, flags } of parts.commands.all()) {
      this.timed[id] = UNTIMED.has(name) || flags.includes('blocking') ? 0 : flags.includes('fast') ? 2 : 1;
    }
  }

  get thresholdMs(): number {
    return Math.min(this.logThresholdMs, this.parts.events.thresholdMs);
  }

  /** Whether to time a gateway command. A `fast` command is not worth the clock reads, unless everything is logged. */
  isTimed(command: CommandRow): boolean {
    const timed = this.timed[command.id];
    return timed === 1 || (timed === 2 && this.logThresholdMs === 0);
  }

  capture(command: CommandRow, session: GatewaySession, request: Request, startedMs: number): LocalCommand {
    return { command, session, startedMs, words: shownWords(request, SLOW_LOG_WORDS) };
  }

  onLocalEnd(
    { command, session, startedMs, words }: LocalCommand,
    nowMs: number,
    error: string,
    trace?: TraceContext,
  ): void {
    const durationMs = nowMs - startedMs;
    if (!this.admits('', durationMs, nowMs)) return;
    const place = { nodeId: '', store: session.store, slot: -1, partition: -1 };
    const traceId = trace === undefined ? '' : hexText(trace.traceId);
    this.record({ command, session, startedMs, durationMs, ...place, error, traceId }, words, durationMs);
  }

  onSlowOperation(
    { operations, routing, records }: RoutedOperations,
    slot: number,
    nowMs: number,
    error: string,
  ): void {
    const commandId = operations.commandIds[slot];
    const frame = operations.frames[slot];
    const sink = operations.sinks[slot];
    const hasRecord = (frame?.bytes ?? operations.records[slot]) !== undefined;
    if (sink?.hasItems === false && hasRecord)
      this.transactions.keep(sink, operations.records[slot] ?? records.viewOf(slot));
    if (this.timed[commandId] === 0) return;
    const partition = operations.partitions[slot];
    const nodeId = frame?.link.nodeId ?? routing?.nodes[routing.servingOf[partition]]?.nodeId ?? '';
    const startedMs = operations.startedMs[slot];
    const durationMs = nowMs - startedMs;
    // An operation that was held or sent again has spent its earlier time elsewhere.
    this.parts.events.onNodeDelay(nodeId, frame?.bytes === undefined ? durationMs : nowMs - frame.sentAtMs);
    const { steps, split } = sink ?? {};
    if (steps !== undefined) return steps.noteSlow(nodeId, durationMs);
    if (split?.isLastSubRequest === false) return;
    const command = this.parts.commands.byId(commandId);
    if (command === undefined) return;
    const session = sessionOf(operations, slot);
    const owner = sink && costOwnerOf(sink, operations.ordinals[slot]);
    const call = { session: error === 'TIMEOUT' ? undefined : session, command, startedMs };
    const ownMs = this.shares.ownMs(call, owner, nodeId, nowMs);
    if (!this.admits(nodeId, ownMs, nowMs) || !hasRecord) return;
    const { store, traceId, words } = this.readRecord(command, () => operations.records[slot] ?? records.viewOf(slot));
    const request = { command, session, startedMs, durationMs, nodeId, store, slot, partition, traceId };
    const shown = shownWords(split?.head?.toRequest() ?? words, SLOW_LOG_WORDS);
    this.record({ ...request, error: error || (split?.earlierError ?? '') }, shown, ownMs);
  }

  /**
   * A store in the same process keeps a large value where it is, and overwrites the part of the record before it. Only
   * the command's name is known then.
   */
  private readRecord(
    command: CommandRow,
    recordOf: () => Uint8Array,
  ): { store: string; traceId: string; words: Request } {
    try {
      const bytes = recordOf();
      const { reader, scanner } = bytes.length > MAX_RETAINED_BYTES ? newParsers() : this.parsers;
      reader.openRecord(bytes, 0);
      const { commandOffset, commandLength, traceOffset, storeId } = reader;
      const traceId = traceOffset < 0 ? '' : sampledTraceId(bytes, traceOffset);
      const isWhole = scanner.scan(bytes, commandOffset, commandOffset + commandLength) > 0;
      if (isWhole && (!hasHeadroom(bytes) || this.parts.commands.lookup(scanner) === command))
        return { store: this.storeName(storeId), traceId, words: scanner };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
    return { store: '', traceId: '', words: requestOfWords(command.name.split('|').map(latin1Bytes)) };
  }

  onSlowRun({ operations }: RoutedOperations, slot: number, nowMs: number): boolean {
    const { link, sentAtMs, calls } = operations.frames[slot] as InFlightFrame & { calls: ScannedCalls };
    const session = sessionOf(operations, slot);
    const first = operations.firstCalls[slot];
    let ownMs = 0;
    for (let i = first, end = calls.runEndOf(first); i < end; i++) {
      if (i > first && calls.commandIdOf(i) === calls.commandIdOf(i - 1)) continue;
      const command = this.parts.commands.byId(calls.commandIdOf(i)) as CommandRow;
      const call = { session, command, startedMs: operations.startedMs[slot] };
      ownMs = Math.max(ownMs, this.shares.ownMs(call, operations.ordinals[slot], link.nodeId, nowMs));
    }
    this.parts.events.onNodeDelay(link.nodeId, nowMs - sentAtMs);
    return this.dismisses(link.nodeId, ownMs, nowMs);
  }

  onSlowTransaction(origin: TimedCommand, owner: CostOwner | undefined, nowMs: number): boolean {
    return this.dismisses('', this.shares.ownMs(origin, owner, '', nowMs), nowMs);
  }

  /** The entry names a node only if one step took at least half of the time. */
  onSlowCommand(ended: EndedCommand, nowMs: number): void {
    const { steps, commandId, storeId, words, trace, client, error } = ended;
    const command = this.parts.commands.byId(commandId);
    const { startedMs } = steps;
    const durationMs = nowMs - startedMs;
    const nodeId = steps.slowestMs * 2 >= durationMs ? steps.slowestNodeId : '';
    if (command === undefined) return;
    const session = client instanceof GatewaySession ? client : undefined;
    const call = { session: error === 'TIMEOUT' ? undefined : session, command, startedMs };
    const ownMs = this.shares.ownMs(call, ended.owner, '', nowMs);
    if (!this.admits(nodeId, ownMs, nowMs)) return;
    const place = { nodeId, store: this.storeName(storeId), slot: -1, partition: -1 };
    const traceId = trace === undefined ? '' : sampledTraceId(trace, 0);
    const request = { command, session, startedMs, durationMs, ...place, error, traceId };
    if (ended.items === undefined) this.record(request, shownWords(requestOfWords(words()), SLOW_LOG_WORDS), ownMs);
    else this.recordTransaction(request, ended, ownMs, nowMs);
  }

  /** As in Redis, a slow command of a script has an entry of its own, before that of the script. */
  onScriptCall(origin: TimedCommand, storeId: number, words: readonly string[], ms: number): void {
    const place = { nodeId: '', store: this.storeName(storeId), slot: -1, partition: -1 };
    const request = { ...origin, durationMs: ms, ...place, error: '', traceId: '' };
    if (ms < this.logThresholdMs || isUnrecorded(request)) return;
    if (this.admits('', ms, this.parts.clock.monotonicMs())) this.log(request, words, ms);
  }

  /** The hook gets the whole transaction, and the log those of its commands that are slow by themselves. */
  private recordTransaction(request: SlowRequest, ended: EndedCommand, ownMs: number, nowMs: number): void {
    if (isUnrecorded(request)) return;
    this.onSlow(request);
    const slow = this.transactions.commandsOf(ended, ownMs).filter((each) => each.ownMs >= this.logThresholdMs);
    for (const [nth, each] of slow.entries()) {
      // The transaction's own admission covers its first entry.
      if (nth > 0 && !this.admits(request.nodeId, each.ownMs, nowMs)) return;
      this.log(request, shownWords(requestOfWords(each.words), SLOW_LOG_WORDS), each.ownMs);
    }
  }

  private storeName(storeId: number): string {
    return this.parts.stores().find(({ id }) => id === storeId)?.name ?? '';
  }

  private get logThresholdMs(): number {
    const { slowLogMicros } = this.parts.options;
    return slowLogMicros < 0 ? Infinity : slowLogMicros / 1000;
  }

  /** Reports a request's own time to LATENCY. Returns true if it is too short for the log, or if its node is at the limit. */
  private dismisses(nodeId: string, ownMs: number, nowMs: number): boolean {
    const { logThresholdMs, recorded } = this;
    this.parts.events.onRequest(ownMs);
    if (ownMs < logThresholdMs) return true;
    const second = Math.floor(nowMs / 1000);
    if (second !== this.second) recorded.clear();
    this.second = second;
    return logThresholdMs !== 0 && (recorded.get(nodeId) ?? 0) >= MAX_RECORDS_PER_SECOND;
  }

  /** Decides whether a request is recorded, and counts it if so. */
  private admits(nodeId: string, ownMs: number, nowMs: number): boolean {
    if (this.dismisses(nodeId, ownMs, nowMs)) return false;
    this.recorded.set(nodeId, (this.recorded.get(nodeId) ?? 0) + 1);
    return true;
  }

  private record(request: SlowRequest, words: readonly string[], ownMs: number): void {
    if (isUnrecorded(request)) return;
    this.onSlow(request);
    this.log(request, words, ownMs);
  }

  private log(request: SlowRequest, words: readonly string[], ownMs: number): void {
    const { session, nodeId, store, traceId, error } = request;
    const place = pair('gateway', this.parts.options.nodeId) + pair('node', nodeId) + pair('store', store);
    const entry = {
      durationMicros: Math.round(ownMs * 1000),
      words,
      clientAddress: clientAddress(session),
      description: `${session?.name ?? ''}${place}${pair('trace', traceId)}${pair('error', error)}`.trimStart(),
    };
    // The client may have logged in as another user since it sent the request.
    this.parts.log.add(entry, session?.ownStore === store ? store : undefined);
  }
}

function isUnrecorded({ session }: SlowRequest): boolean {
  return session?.isObserver === true || session?.isStep === true;
}

function sessionOf(operations: RoutedOperations['operations'], slot: number): GatewaySession | undefined {
  const client = operations.flows[slot]?.client ?? operations.sinks[slot];
  return client instanceof GatewaySession ? client : undefined;
}

function pair(name: string, value: string): string {
  return value === '' ? '' : ` ${name}=${value}`;
}

function newParsers(): { readonly reader: OperationsReader; readonly scanner: RequestScanner } {
  return { reader: new OperationsReader(), scanner: new RequestScanner() };
}

/** Returns the trace id of an encoded request context in hex, or an empty text if the request was not sampled. */
function sampledTraceId(bytes: Uint8Array, offset: number): string {
  const context = decodeRequestContext(bytes, offset);
  return context.isSampled ? hexText(context.traceId) : '';
}
