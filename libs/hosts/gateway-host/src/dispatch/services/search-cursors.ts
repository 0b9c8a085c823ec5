/** Keeps this gateway's search cursors, and forwards requests for other cursors to the gateways that their ids name. */
import { type CursorOutcome, type CursorRequest, type Cursors, type CursorSource, CursorTable } from '#libs/commands';
import { crc16, latin1Text, latin1Bytes } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import type { GatewayQueries, Query } from '../../diagnostics/gateway-queries.js';
import { numberAt, type Row, textAt } from '../../diagnostics/rows.js';

/** An id is the gateway's tag times this, plus a serial number. */
const SERIALS = 2 ** 32;
/** A reply travels in parts that fit a cell of a paged query. */
const PART_BYTES = 32 * 1024;

export class SearchCursors implements Cursors {
  readonly table = new CursorTable();
  readonly memory = this.table.memory;
  private readonly forward: Query;
  private readonly tag: number;
  private serial: number;

  constructor(
    nodeId: string,
    private readonly clock: Clock,
    queries: GatewayQueries,
  ) {
    this.tag = tagOf(nodeId);
    // The ids of an earlier run must not name new cursors.
    this.serial = Math.floor(clock.wallMs());
    this.forward = queries.definePaged(
      'search-cursor',
      (parameters) => rowsOf(this.table.serve(requestOf(parameters), clock.monotonicMs())),
      { waitsWhileBusy: true, isAsked: (other, parameters) => names(numberAt(parameters, 0), tagOf(other)) },
    );
  }

  open(source: CursorSource): number {
    const id = this.tag * SERIALS + (++this.serial % SERIALS);
    this.table.open(id, source, this.clock.monotonicMs());
    return id;
  }

  serve(request: CursorRequest, done: Parameters<Cursors['serve']>[1]): void {
    const outcome = this.table.serve(request, this.clock.monotonicMs());
    if (outcome !== 'unknown') return done(outcome);
    const { id, action, owner, count, protocol } = request;
    this.forward([id, action, owner, count, protocol], (rows, unanswered) =>
      done(unanswered.length > 0 ? 'unanswered' : outcomeOf(rows)),
    );
  }
}

/** Gateways that share a tag are all asked. */
function tagOf(nodeId: string): number {
  return 1 + crc16(latin1Bytes(nodeId), 0, nodeId.length);
}

function names(id: number, tag: number): boolean {
  return Math.floor(id / SERIALS) === tag;
}

function requestOf(row: Row): CursorRequest {
  return {
    id: numberAt(row, 0),
    action: textAt(row, 1) === 'delete' ? 'delete' : 'read',
    owner: textAt(row, 2),
    count: numberAt(row, 3),
    protocol: numberAt(row, 4) === 3 ? 3 : 2,
  };
}

/** An unknown cursor has no rows, and a pending request one empty row. */
function* rowsOf(outcome: CursorOutcome): Generator<Row> {
  if (outcome === 'pending') yield [];
  if (typeof outcome === 'string') return;
  for (let at = 0; at < outcome.length; at += PART_BYTES)
    yield [latin1Text(outcome, at, Math.min(PART_BYTES, outcome.length - at))];
}

function outcomeOf(rows: readonly Row[]): CursorOutcome {
  if (rows.length === 0) return 'unknown';
  return rows[0].length === 0 ? 'pending' : latin1Bytes(rows.map((row) => textAt(row, 0)).join(''));
}
