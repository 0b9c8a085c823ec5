/**
 * Runs a query on every gateway, this one included, and collects the resulting rows. A request is one row: the cluster
 * id, the name of the query and its arguments.
 */
import { isReachable, type TableNode } from '#libs/control/cluster';
import { type BusMessage, largestMessageBytes } from '#libs/foundation/ports';
import type { GatewayBase } from '../context/gateway-base.js';
import { LAST_PAGE, LOST_RESULT, ResultPages } from './result-pages.js';
import { decodeRows, encodeRows, numberAt, type Row, textAt } from './rows.js';

/** A gateway that has not replied after this time is left out, so that a stalled one does not block the diagnosis. */
const QUERY_TIMEOUT_MS = 1_000;
/** The query for a further page of a result. Its parameter is the cursor. */
const NEXT_PAGE = 'next-page';

type Reply = Row[] | 'unanswered';

interface QueryOptions {
  readonly endsAtFirstRow?: boolean;
  readonly isPaged?: boolean;
  /** Extends the timeout while the other gateway reports that it is busy. */
  readonly waitsWhileBusy?: boolean;
  /** Selects the gateways to ask. The default is all. */
  readonly isAsked?: (nodeId: string, parameters: Row) => boolean;
}

interface PatientRequest {
  readonly nodeId: string;
  readonly deadlineMs: number;
  onReply(reply: Reply): void;
}

/** `unanswered` names the gateways that did not reply. */
export type OnRows = (rows: readonly Row[], unanswered: readonly string[]) => void;
export type Query = (parameters: Row, done: OnRows) => void;

/** The parts of a component that asks the other gateways. */
export interface QueryParts extends GatewayBase {
  readonly queries: GatewayQueries;
}

export class GatewayQueries {
  /** The number of queries in flight. */
  count = 0;
  private readonly handlers = new Map<string, (parameters: Row) => readonly Row[]>();
  private readonly pages = new ResultPages();
  private readonly patient = new Set<PatientRequest>();

  constructor(private readonly parts: GatewayBase) {
    this.handlers.set(NEXT_PAGE, (parameters) => this.pages.next(numberAt(parameters, 0)));
  }

  /**
   * Registers this gateway's part of a query, and returns the function that runs it everywhere. By default, the query
   * waits for a busy gateway. Never change a name.
   */
  define(
    name: string,
    handler: (parameters: Row) => readonly Row[],
    options: QueryOptions = { waitsWhileBusy: true },
  ): Query {
    this.handlers.set(name, handler);
    return (parameters, done) => this.askOthers([name, ...parameters], [...handler(parameters)], done, options);
  }

  /** Like {@link define}, for a query that only the other gateways answer. */
  defineRemote(name: string, handler: (parameters: Row) => readonly Row[], options: QueryOptions = {}): Query {
    this.handlers.set(name, handler);
    return (parameters, done) => this.askOthers([name, ...parameters], [], done, options);
  }

  /** Like {@link defineRemote}, for a result that may exceed one bus message. */
  definePaged(name: string, handler: (parameters: Row) => Iterable<Row>, options: QueryOptions = {}): Query {
    this.handlers.set(name, (parameters) => this.pages.first(handler(parameters)));
    return (parameters, done) => this.askOthers([name, ...parameters], [], done, { ...options, isPaged: true });
  }

  /** Call this periodically. */
  tick(nowMs: number): void {
    if (this.patient.size === 0) return;
    for (const wait of this.patient) {
      if (nowMs < wait.deadlineMs + this.parts.extensions.extensionFor([wait.nodeId], nowMs)) continue;
      this.patient.delete(wait);
      wait.onReply('unanswered');
    }
  }

  get hasOthers(): boolean {
    return this.others().length > 0;
  }

  /** Replies to a request of another gateway. A query that this release does not know has no rows. */
  onRequest({ payload, replyTo }: BusMessage): void {
    const { data, routing } = this.parts;
    const [request = []] = decodeRows(payload);
    // Another cluster can have the same name and node ids.
    if (replyTo === undefined || textAt(request, 0) !== routing()?.table.clusterId) return;
    const rows = this.handlers.get(textAt(request, 1))?.(request.slice(2)) ?? [];
    data.publish(replyTo, encodeRows(rows, largestMessageBytes(data)));
  }

  private others(): readonly TableNode[] {
    const { routing, options } = this.parts;
    return (routing()?.nodes ?? []).filter(
      ({ role, status, nodeId }) => role === 'gateway' && isReachable(status) && nodeId !== options.nodeId,
    );
  }

  private askOthers(query: Row, rows: Row[], done: OnRows, options: QueryOptions = {}): void {
    const { endsAtFirstRow, isPaged, isAsked, waitsWhileBusy = false } = options;
    const others = this.others().filter(({ nodeId }) => isAsked?.(nodeId, query.slice(1)) !== false);
    if (others.length === 0) return done(rows, []);
    const unanswered: string[] = [];
    let left = others.length;
    this.count++;
    for (const { nodeId } of others) {
      const onReply = (reply: Reply): void => {
        if (left === 0) return;
        const cursor = isPaged === true && Array.isArray(reply) ? numberAt(reply.shift() ?? [], 0) : LAST_PAGE;
        if (Array.isArray(reply)) for (const row of reply) rows.push(row);
        if (cursor > LAST_PAGE) return this.ask(nodeId, [NEXT_PAGE, cursor], waitsWhileBusy, onReply);
        if (reply === 'unanswered' || cursor === LOST_RESULT) unanswered.push(nodeId);
        left = endsAtFirstRow === true && rows.length > 0 ? 0 : left - 1;
        if (left > 0) return;
        this.count--;
        done(rows, unanswered);
        this.parts.turn.open();
      };
      this.ask(nodeId, query, waitsWhileBusy, onReply);
    }
  }

  /** A gateway that does not subscribe has no rows. */
  private ask(nodeId: string, query: Row, waitsWhileBusy: boolean, onReply: (reply: Reply) => void): void {
    const { data, clock, subjects, extensions, routing, guard } = this.parts;
    const request = encodeRows([[routing()?.table.clusterId ?? '', ...query]], data.maxPayloadBytes);
    const wait = { nodeId, deadlineMs: clock.monotonicMs() + QUERY_TIMEOUT_MS, onReply };
    if (waitsWhileBusy) this.patient.add(wait);
    const timeoutMs = QUERY_TIMEOUT_MS + (waitsWhileBusy ? extensions.limits.maxPauseMs : 0);
    data.request(subjects.diagnostics(nodeId), request, timeoutMs, (outcome) => {
      if (waitsWhileBusy && !this.patient.delete(wait)) return;
      let reply: Reply = outcome.ok || outcome.reason === 'no-responders' ? [] : 'unanswered';
      if (outcome.ok) guard(() => (reply = decodeRows(outcome.message.payload)));
      onReply(reply);
    });
  }
}
