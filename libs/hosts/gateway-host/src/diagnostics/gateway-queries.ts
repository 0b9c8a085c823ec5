/**
 * Runs a query on every gateway, this one included, and collects the resulting rows. A request is one row: the cluster
 * id, the name of the query and its arguments. A gateway of an older release does not subscribe, and is left out.
 */
import { isReachable, type RoutingTable, type TableNode } from '#libs/control/cluster';
import { type Bus, type BusMessage, largestMessageBytes } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { GatewayOptions } from '../context/options.js';
import type { Turn } from '../context/turn.js';
import { decodeRows, encodeRows, type Row, textAt } from './rows.js';

/** A gateway that has not replied after this time is left out, so that a stalled one does not block the diagnosis. */
const QUERY_TIMEOUT_MS = 1_000;

/** `unanswered` names the gateways that did not reply. */
export type OnRows = (rows: readonly Row[], unanswered: readonly string[]) => void;
export type Query = (parameters: Row, done: OnRows) => void;

export interface GatewayQueriesParts {
  readonly data: Bus;
  readonly subjects: Subjects;
  readonly options: GatewayOptions;
  readonly turn: Turn;
  routing(): RoutingTable | undefined;
  guard(action: () => void): void;
}

export class GatewayQueries {
  /** The number of queries in flight. */
  count = 0;
  private readonly handlers = new Map<string, (parameters: Row) => readonly Row[]>();

  constructor(private readonly parts: GatewayQueriesParts) {}

  /** Registers this gateway's part of a query, and returns the function that runs it everywhere. Never change a name. */
  define(name: string, handler: (parameters: Row) => readonly Row[]): Query {
    this.handlers.set(name, handler);
    return (parameters, done) => this.askOthers([name, ...parameters], [...handler(parameters)], done);
  }

  /** Like {@link define}, for a query that only the other gateways answer. */
  defineRemote(name: string, handler: (parameters: Row) => readonly Row[], { endsAtFirstRow = false } = {}): Query {
    this.handlers.set(name, handler);
    return (parameters, done) => this.askOthers([name, ...parameters], [], done, endsAtFirstRow);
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

  private askOthers(query: Row, rows: Row[], done: OnRows, endsAtFirstRow = false): void {
    const { data, subjects, turn, guard } = this.parts;
    const routing = this.parts.routing();
    const others = this.others();
    if (routing === undefined || others.length === 0) return done(rows, []);
    const request = encodeRows([[routing.table.clusterId, ...query]], data.maxPayloadBytes);
    const unanswered: string[] = [];
    let left = others.length;
    this.count++;
    for (const { nodeId } of others) {
      data.request(subjects.diagnostics(nodeId), request, QUERY_TIMEOUT_MS, (outcome) => {
        if (left === 0) return;
        if (outcome.ok) guard(() => decodeRows(outcome.message.payload).forEach((row) => rows.push(row)));
        else if (outcome.reason !== 'no-responders') unanswered.push(nodeId);
        left = endsAtFirstRow && rows.length > 0 ? 0 : left - 1;
        if (left > 0) return;
        this.count--;
        done(rows, unanswered);
        turn.open();
      });
    }
  }
}
