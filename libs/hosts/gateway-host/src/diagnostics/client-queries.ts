/** CLIENT LIST, KILL and UNBLOCK between gateways. The gateway that receives the command has applied the ACL rules. */
import { type ClientFilter, clientLine, matchesClient, type RemoteClients, type RemoteOutcome } from '#libs/commands';
import { type Task, waitFor } from '#libs/foundation/kernel';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Query, QueryParts } from './gateway-queries.js';
import { numberAt, type Row, textAt } from './rows.js';

/** A longer list of ids does not fit a request. LIST applies it to the result, and KILL sends it in parts. */
const MAX_SENT_IDS = 1_000;
/** Programs act on these results, so a busy gateway is not left out. */
const PATIENT = { waitsWhileBusy: true };

export interface ClientQueriesParts extends QueryParts {
  readonly connections: { sessions(): Iterable<GatewaySession>; close(session: GatewaySession): void };
}

export class ClientQueries implements RemoteClients {
  private readonly listQuery: Query;
  private readonly killQuery: Query;
  private readonly unblockQuery: Query;

  constructor(private readonly parts: ClientQueriesParts) {
    const { queries, connections } = parts;
    this.listQuery = queries.definePaged(
      'client-list',
      (parameters) => this.linesOf(this.matching(parameters)),
      PATIENT,
    );
    this.killQuery = queries.defineRemote(
      'client-kill',
      (parameters) => {
        const sessions = this.matching(parameters);
        for (const session of sessions) connections.close(session);
        return [[sessions.length]];
      },
      PATIENT,
    );
    this.unblockQuery = queries.defineRemote(
      'client-unblock',
      (parameters) => {
        const session = [...connections.sessions()].find(({ id }) => id === numberAt(parameters, 0));
        return [[session?.wait?.interrupt(textAt(parameters, 1) || undefined) === true ? 1 : 0]];
      },
      PATIENT,
    );
  }

  *list(filter: ClientFilter): Task<readonly string[]> {
    const { ids } = filter;
    const sent = ids !== undefined && ids.size > MAX_SENT_IDS ? { ...filter, ids: undefined } : filter;
    const rows = yield* waitFor<readonly Row[]>((done) => this.listQuery(rowOf(sent), done));
    return rows.filter((row) => ids?.has(numberAt(row, 0)) !== false).map((row) => textAt(row, 1));
  }

  *kill(filter: ClientFilter): Task<RemoteOutcome> {
    const ids = [...(filter.ids ?? [])];
    let total = 0;
    for (;;) {
      const part = rowOf({ ...filter, ids: new Set(ids.splice(0, MAX_SENT_IDS)) });
      const { count, unanswered } = yield* sumOf(this.killQuery, part);
      total += count;
      if (ids.length === 0 || unanswered.length > 0) return { count: total, unanswered };
    }
  }

  unblock(id: number, error: string | undefined): Task<RemoteOutcome> {
    return sumOf(this.unblockQuery, [idCell(id), error ?? '']);
  }

  private matching(parameters: Row): GatewaySession[] {
    const filter = filterOf(parameters);
    const nowMs = this.parts.clock.wallMs();
    return [...this.parts.connections.sessions()].filter((session) => matchesClient(session, filter, nowMs));
  }

  private *linesOf(sessions: readonly GatewaySession[]): Generator<Row> {
    const nowMs = Math.floor(this.parts.clock.wallMs());
    for (const session of sessions) if (!session.isClosed) yield [session.id, clientLine(session, nowMs)];
  }
}

function sumOf(query: Query, parameters: Row): Task<RemoteOutcome> {
  return waitFor((done) =>
    query(parameters, (rows, unanswered) =>
      done({ count: rows.reduce((sum, row) => sum + numberAt(row, 0), 0), unanswered }),
    ),
  );
}

/** A row holds only safe integers. No client has a larger id, or the id 0. */
function idCell(id: number): number {
  return Number.isSafeInteger(id) ? id : 0;
}

/** The number of conditions, their names and values, and then the ids. */
function rowOf({ conditions, ids = new Set() }: ClientFilter): Row {
  return [conditions.size, ...[...conditions].flat(), ...Array.from(ids, idCell)];
}

function filterOf(row: Row): ClientFilter {
  const idsAt = Math.min(1 + 2 * numberAt(row, 0), row.length);
  const conditions = new Map<string, string>();
  for (let at = 1; at < idsAt; at += 2) conditions.set(textAt(row, at), textAt(row, at + 1));
  return { conditions, ids: row.length > idsAt ? new Set(row.slice(idsAt).map(Number)) : undefined };
}
