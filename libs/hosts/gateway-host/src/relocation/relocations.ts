/** Changes a store's prefixes, and aborts the changes that can no longer succeed. See docs/internals/relocation.md. */
import {
  changeErrorText,
  inParallel,
  Procedure,
  READS_ALL_KEYS,
  type RelocationPlan,
  type RelocationRequest,
  settled,
} from '#libs/commands';
import {
  changedPrefixes,
  isSamePlacement,
  hasLists,
  togetherFaults,
  type TableStore,
  type ChangeOutcome,
  type ClusterChange,
  type ClusterTable,
  ownershipDigest,
  type Relocation,
  relocationObstacle,
  type RoutingTable,
} from '#libs/control/cluster';
import { allTasks, backoffMs, errorCodeOf, latin1Bytes, startTask, type Task, waitFor } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { ChangeCluster } from '../context/gateway-base.js';
import type { Query, QueryParts } from '../diagnostics/gateway-queries.js';
import { numberAt } from '../diagnostics/rows.js';
import { MAX_AUTOMATIC_PAUSE_MS, REFUSALS } from '../diagnostics/advice/queue-choice.js';
import type { RelocationGate } from './relocation-gate.js';
import { RelocationSteps } from './relocation-steps.js';

/** Without FORCE: the longest expected pause, and the time after which the change is aborted. */
const MAX_EXPECTED_MS = 3_000;
const MAX_PAUSE_MS = 10_000;
const MAX_AUTOMATIC_MS = 1_000;
/** After a limited change, its store waits for this multiple of the change's duration before the next one. */
const LIMITED_REST_FACTOR = 20;
/** The model of the pause. A node scans its keys only if too many move to list them beforehand. */
export const PAUSE_COST = { fixedMs: 200, scannedPerMs: 3_000, keysPerMs: 40, bytesPerMs: 20_000 } as const;
/** How long the gateways may take to finish their earlier operations, and how often they are asked. */
const SETTLING = { maxMs: 3_000, pollMs: 5 } as const;
/** An unanswered request for a node's confirmation is repeated after this time, which doubles. */
const FIRST_CONFIRM_MS = 250;
/** How long a change waits for its gateway's place in the table, or for the end of an automatic one. */
const JOINING = { maxMs: 5_000, pollMs: 20 } as const;
const ABORT_INTERVAL_MS = 500;
/** A change is planned again if another one gets ahead of it. */
const MAX_ATTEMPTS = 3;
/** Copies are packed less densely than the entries that the survey has measured, and may be larger by the time of the copy. */
const COPY_ROOM_FACTOR = 2;
const UNKNOWN =
  'no coordinator has confirmed the change, so its outcome is unknown; STORE INFO shows which prefixes are in effect';
const NO_COORDINATOR = 'the coordinators do not answer';
const ABORTED = 'a member of the cluster has failed or changed';

type Relocate = Extract<ClusterChange, { type: 'Relocate' }>;

/** A change that has definitely had no effect. With `isConflict`, the coordinators have refused its plan as outdated. */
export class NotChanged extends RespError {
  constructor(
    readonly reason: string,
    readonly isConflict = false,
  ) {
    super(`ERR the prefixes were not changed: ${reason}`);
  }
}

export interface RelocationsParts extends QueryParts {
  readonly gate: RelocationGate;
  readonly change: ChangeCluster;
}

export class Relocations {
  /** The ids of the relocations that this gateway runs. */
  private readonly running = new Set<number>();
  /** By id, those of them that are copying, each with the end of its time and a function that ends its wait. */
  private readonly copying = new Map<
    number,
    { readonly endMs: number; readonly limitMs: number; end(error: RespError): void }
  >();
  /** The last relocation that this gateway has given up without asking for its switch. */
  private abandonedId: number | undefined;
  private readonly askUnsettled: Query;
  private readonly releaseGates: Query;
  private pending:
    | { readonly storeId: number; readonly relocation: Relocation; readonly isDoomed: boolean }
    | undefined;
  private abortAtMs = 0;
  private isAborting = false;
  /** By store id, the time before which this gateway begins no limited change. */
  private readonly restsUntilMs = new Map<number, number>();

  constructor(private readonly parts: RelocationsParts) {
    const { queries, gate, options } = parts;
    this.askUnsettled = queries.define(
      'relocation',
      (row) => (gate.isSettled(numberAt(row, 0)) ? [] : [[options.nodeId]]),
      {},
    );
    this.releaseGates = queries.define('relocation-abandoned', (row) => (gate.abandon(numberAt(row, 0)), []), {});
  }

  get ageMs(): number {
    return this.parts.gate.ageMs;
  }

  onTable(routing: RoutingTable): void {
    const { table } = routing;
    this.parts.gate.onTable(routing);
    this.pending = undefined;
    for (const { id: storeId, placement } of table.stores) {
      const relocation = placement?.pending;
      if (relocation === undefined) continue;
      const isAbandoned = routing.reachable[routing.nodeIndexOf(relocation.gatewayId)] !== 1;
      const isDoomed =
        isAbandoned || relocation.ownership !== ownershipDigest(table) || relocationObstacle(table) !== undefined;
      this.pending = { storeId, relocation, isDoomed };
    }
  }

  /** Any gateway may abort at any time, because the coordinators decide between that and the switch. */
  sweep(nowMs: number): void {
    for (const [id, { endMs, limitMs, end }] of this.copying) {
      if (nowMs >= endMs)
        end(
          new RespError(
            `the pause has exceeded its limit of ${limitMs} ms${limitMs === MAX_PAUSE_MS ? '; add FORCE to accept that' : ''}`,
          ),
        );
      else if (id !== this.pending?.relocation.id) end(new RespError(ABORTED));
    }
    if (this.pending === undefined) return;
    const { gate, options, change } = this.parts;
    const { storeId, relocation, isDoomed } = this.pending;
    gate.sweep(nowMs);
    const isOver = relocation.gatewayId === options.nodeId && !this.running.has(relocation.id);
    if (!(isDoomed || isOver) || nowMs < this.abortAtMs) return;
    this.abortAtMs = nowMs + ABORT_INTERVAL_MS;
    if (relocation.id === this.abandonedId) this.abandon(relocation.id);
    if (this.isAborting) return;
    this.isAborting = true;
    change([{ type: 'Relocate', storeId, action: 'abort', relocation, atMs: 0 }], () => (this.isAborting = false));
  }

  *run(procedure: Procedure, request: RelocationRequest): Task<RelocationPlan> {
    // The plan and the errors count the keys of any prefix, which reveals their names.
    const refusal = procedure.caller.refusal([{ kind: 'entries', name: procedure.store.name }, READS_ALL_KEYS]);
    if (refusal !== undefined) throw new RespError(refusal);
    for (let attempt = 1; ; attempt++) {
      const routing = yield* this.joined(procedure, request.isAutomatic !== true);
      const switches = routing.switchesOf(procedure.store.id);
      const result = yield* settled(this.attempt(procedure, routing, request));
      if (!(result instanceof RespError)) return result;
      const isOvertaken =
        result instanceof NotChanged &&
        (result.isConflict ||
          this.pending?.relocation.isAutomatic === true ||
          this.parts.routing()?.switchesOf(procedure.store.id) !== switches);
      if (!isOvertaken || request.isAutomatic === true || attempt === MAX_ATTEMPTS) throw result;
    }
  }

  /** Whether a storage node has the cut of a backup, or does not say. */
  *hasCuts({ table }: RoutingTable): Task<boolean> {
    const replies = yield* allTasks(ownersOf(table).map((nodeId) => this.ask(nodeId, '0 idle', FIRST_CONFIRM_MS)));
    return replies.some((reply) => reply !== true);
  }

  private *attempt(procedure: Procedure, routing: RoutingTable, request: RelocationRequest): Task<RelocationPlan> {
    const { ports, options } = this.parts;
    const { caller, store } = procedure;
    const lists = request.edit(store);
    const surveyed = yield* settled(this.plan(procedure, routing, lists.together, request));
    if (surveyed instanceof RespError) throw unchanged(surveyed);
    const { nodeBytes, ...plan } = surveyed;
    if (request.isDryRun || hasLists(store, lists)) return plan;
    const relocation: Relocation = {
      id: ports.rng.nextU32(),
      gatewayId: options.nodeId,
      together: lists.together,
      ownership: ownershipDigest(routing.table),
      gathering: lists.gathering,
      bytes: COPY_ROOM_FACTOR * nodeBytes,
      ...(request.isAutomatic === true && { isAutomatic: true }),
    };
    if (isSamePlacement(store.together, lists.together)) {
      const outcome = yield* caller.change(changeOf(store, 'mark', relocation));
      if (outcome.ok) return plan;
      throw switchError(outcome, outcome.code === 'conflict');
    }
    const beganAtMs = caller.monotonicMs();
    const restMs = request.isLimited === true ? (this.restsUntilMs.get(store.id) ?? 0) - beganAtMs : 0;
    if (restMs > 0)
      throw new RespError(`TRYAGAIN the last change of prefixes was too recent; wait ${Math.ceil(restMs / 1_000)} s`);
    this.running.add(relocation.id);
    const error = yield* settled(this.move(procedure, routing, relocation, request));
    this.running.delete(relocation.id);
    const pauseMs = Math.round(caller.monotonicMs() - beganAtMs);
    if (request.isLimited === true) {
      const untilMs = caller.monotonicMs() + LIMITED_REST_FACTOR * pauseMs;
      this.restsUntilMs.set(store.id, Math.max(untilMs, this.restsUntilMs.get(store.id) ?? 0));
    }
    const details = { store: store.name, together: JSON.stringify(lists.together), keys: plan.keys, pauseMs };
    if (error === undefined) {
      ports.logger.log('INFO', 'GATEWAY', 'the prefixes of a store were changed', { details });
      return plan;
    }
    ports.logger.log('WARN', 'GATEWAY', 'a change of prefixes has failed', {
      details: { ...details, error: error.message },
    });
    if (this.pending?.relocation.id === relocation.id) yield* caller.change(changeOf(store, 'abort', relocation));
    throw error;
  }

  private *move(
    procedure: Procedure,
    routing: RoutingTable,
    relocation: Relocation,
    { isForced, isLimited }: RelocationRequest,
  ): Task {
    const { caller, store } = procedure;
    const { id } = relocation;
    const limitMs = relocation.isAutomatic
      ? MAX_AUTOMATIC_MS
      : isForced && isLimited !== true
        ? Infinity
        : MAX_PAUSE_MS;
    const endMs = caller.monotonicMs() + limitMs;
    const begun = yield* caller.change(changeOf(store, 'begin', relocation));
    // A step that needs a lost node fails only at its deadline. The operator gets the reply before, and no further step begins.
    const copied = begun.ok
      ? yield* waitFor<number | RespError>((end) => {
          this.copying.set(id, { endMs, limitMs, end });
          startTask(settled(this.copy(procedure, routing, relocation, isForced || store.historyMs > 0)), end);
        })
      : new NotChanged(begun.code === 'timeout' ? NO_COORDINATOR : begun.reason, begun.code === 'conflict');
    this.copying.delete(id);
    if (copied instanceof RespError) {
      if (begun.ok || begun.code === 'timeout') this.abandon(id);
      throw unchanged(copied);
    }
    const outcome = yield* caller.change(changeOf(store, 'switch', relocation, copied));
    if (!outcome.ok) throw switchError(outcome);
  }

  /** Releases the keys without a coordinator. That is safe because only this gateway can ask for the switch, and it never will. */
  private abandon(id: number): void {
    const table = this.parts.routing()?.table;
    this.abandonedId = id;
    for (const nodeId of table ? ownersOf(table) : [])
      startTask(this.ask(nodeId, `${id} abandon`, ABORT_INTERVAL_MS), () => undefined);
    this.releaseGates([id], () => undefined);
  }

  /** A gateway serves clients before the table lists it as reachable. A relocation of its own would count as abandoned until then. */
  private *joined(procedure: Procedure, isPatient: boolean): Task<RoutingTable> {
    const { caller } = procedure;
    for (const endMs = caller.monotonicMs() + JOINING.maxMs; ; procedure.check()) {
      const routing = this.parts.routing();
      const isOver = caller.monotonicMs() >= endMs;
      const hasJoined = routing?.reachable[routing.nodeIndexOf(this.parts.options.nodeId)] === 1;
      if (hasJoined && (isOver || !isPatient || this.pending?.relocation.isAutomatic !== true)) return routing;
      if (isOver) throw new NotChanged('the gateway has not joined the cluster yet');
      yield* caller.pause(JOINING.pollMs);
    }
  }

  /** `nodeBytes` is the most that one node gets. */
  private *plan(
    procedure: Procedure,
    routing: RoutingTable,
    together: readonly string[],
    { isDryRun, isForced, isAutomatic, isLimited }: RelocationRequest,
  ): Task<RelocationPlan & { readonly nodeBytes: number }> {
    const { store } = procedure;
    const obstacle =
      this.pending === undefined ? relocationObstacle(routing.table) : 'another change of prefixes is in progress';
    if (obstacle !== undefined) throw new RespError(obstacle);
    for (const fault of togetherFaults(together))
      throw new RespError(`${fault}; NOTOGETHER removes those that were gathered automatically`);
    const steps = new RelocationSteps(procedure, routing, this.parts.options.maxValueBytes);
    const { keys, bytes, neededBytes, roomBytes, scannedKeys } = yield* steps.survey(together);
    const full = neededBytes.findIndex((needed, node) => needed > roomBytes[node]);
    if (full >= 0)
      throw new RespError(
        `the keys do not fit: ${routing.nodes[full].nodeId} needs ${neededBytes[full]} bytes for the copies, and has ${roomBytes[full]}`,
      );
    const { fixedMs, scannedPerMs, keysPerMs, bytesPerMs } = PAUSE_COST;
    const pauseMs = Math.round(fixedMs + scannedKeys / scannedPerMs + keys / keysPerMs + bytes / bytesPerMs);
    const endsHistory = store.historyMs > 0 && changedPrefixes(store.together, together).length > 0;
    const risks = [
      ...(pauseMs > MAX_EXPECTED_MS ? [`their clients would wait about ${pauseMs} ms`] : []),
      ...(endsHistory ? ['their history would end'] : []),
    ];
    if (isAutomatic === true && !isDryRun && pauseMs >= MAX_AUTOMATIC_PAUSE_MS) throw new RespError(REFUSALS.pause);
    if (isLimited === true && !isDryRun && pauseMs > MAX_EXPECTED_MS)
      throw new RespError(`${keys} keys would move in about ${pauseMs} ms, and only an operator may accept that`);
    if (risks.length > 0 && !isForced && !isDryRun)
      throw new RespError(`${keys} keys would move, and ${risks.join(', and ')}; add FORCE to accept that`);
    return { keys, bytes, pauseMs, endsHistory, needsForce: risks.length > 0, nodeBytes: Math.max(...neededBytes) };
  }

  /** Returns the time of the switch. */
  private *copy(
    { caller, store }: Procedure,
    routing: RoutingTable,
    relocation: Relocation,
    mayHaveHistory: boolean,
  ): Task<number> {
    const { id } = relocation;
    const cancellation = (): string | undefined => {
      if (!mayHaveHistory && (caller.store()?.historyMs ?? 0) > 0)
        return 'a history was turned on meanwhile, and would end for the keys that move; add FORCE to accept that';
      return this.copying.has(id) && this.pending?.relocation.id === id ? caller.cancellation() : ABORTED;
    };
    const procedure = new Procedure({ ...caller, cancellation });
    const endMs = caller.monotonicMs() + SETTLING.maxMs;
    const isUnsettled = (): Task<boolean> =>
      waitFor((done) => this.askUnsettled([id], (rows, silent) => done(rows.length + silent.length > 0)));
    while ((yield* isUnsettled()) && caller.monotonicMs() < endMs) {
      yield* caller.pause(SETTLING.pollMs);
      procedure.check();
    }
    const steps = new RelocationSteps(procedure, routing, this.parts.options.maxValueBytes);
    yield* steps.copy(id);
    const owners = ownersOf(routing.table);
    yield* inParallel(owners.length, owners.length, (i) => this.confirm(procedure, owners[i], id));
    // No cut can begin any more, because every owner knows of the relocation.
    if (relocation.isAutomatic && (yield* this.hasCuts(routing))) throw new RespError(REFUSALS.backup);
    // A request for the switch cannot be taken back. One that changes nothing first shows that a coordinator would answer it.
    const probe = yield* caller.change(changeOf(store, 'abort', { ...relocation, id: ~id >>> 0 }));
    if (!probe.ok) throw new RespError(NO_COORDINATOR);
    procedure.check();
    return steps.latestMs + 1;
  }

  /** Old copies are removed after the switch, so every owner must know of the relocation, and have the new ones on disk. */
  private *confirm(procedure: Procedure, nodeId: string, id: number): Task {
    let isConfirmed: boolean | undefined;
    for (let retries = 0; isConfirmed === undefined; retries++) {
      const waitMs = backoffMs(retries, FIRST_CONFIRM_MS, MAX_PAUSE_MS);
      if (waitMs === MAX_PAUSE_MS) break;
      procedure.check();
      isConfirmed = yield* this.ask(nodeId, String(id), waitMs);
    }
    if (!isConfirmed) throw new RespError(`the storage node ${nodeId} has not confirmed the copy`);
  }

  /** Returns undefined if the node does not reply in time. */
  private ask(nodeId: string, words: string, waitMs: number): Task<boolean | undefined> {
    const { ports, subjects, routing } = this.parts;
    return waitFor((done) =>
      ports.data.request(
        subjects.syncLog(nodeId),
        latin1Bytes(`${routing()?.table.clusterId} ${words}`),
        waitMs,
        (outcome) => done(outcome.ok ? outcome.message.payload[0] === 1 : undefined),
      ),
    );
  }
}

function ownersOf({ partitions, nodes }: ClusterTable): string[] {
  return [...new Set(partitions.flatMap(({ owners }) => owners))].map((owner) => nodes[owner].nodeId);
}

function changeOf({ id: storeId }: TableStore, action: Relocate['action'], relocation: Relocation, atMs = 0): Relocate {
  return { type: 'Relocate', storeId, action, relocation, atMs };
}

function unchanged(error: RespError): NotChanged {
  if (error instanceof NotChanged) return error;
  const { code, message } = error;
  const lacksReplica = code === 'NOREPLICAS' || errorCodeOf(message) === 'REPLICA_TIMEOUT';
  return new NotChanged(
    lacksReplica ? 'a replica is down or behind' : code === 'ERR' ? message.slice(code.length + 1) : message,
  );
}

function switchError(outcome: Exclude<ChangeOutcome, { ok: true }>, isConflict = false): RespError {
  const { code } = new RespError(changeErrorText(outcome));
  return code === 'ERR' ? new NotChanged(outcome.reason, isConflict) : new RespError(`${code} ${UNKNOWN}`);
}
