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
  type ChangeOutcome,
  type ClusterChange,
  ownershipDigest,
  type Relocation,
  relocationObstacle,
  type RoutingTable,
} from '#libs/control/cluster';
import { latin1Bytes, startTask, type Task, waitFor } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { Subjects } from '#libs/protocol/wire';
import type { GatewayPorts } from '../context/gateway-ports.js';
import type { GatewayOptions } from '../context/options.js';
import type { GatewayQueries, Query } from '../diagnostics/gateway-queries.js';
import { numberAt } from '../diagnostics/rows.js';
import type { RelocationGate } from './relocation-gate.js';
import { RelocationSteps } from './relocation-steps.js';

/** Without FORCE: the longest expected pause, and the time after which the change is aborted. */
const MAX_EXPECTED_MS = 3_000;
const MAX_PAUSE_MS = 10_000;
/** The model of the pause: every key is looked at, and those that move are copied. */
const PAUSE_COST = { fixedMs: 200, scannedPerMs: 3_000, keysPerMs: 40, bytesPerMs: 20_000 } as const;
/** How long the gateways may take to finish their earlier operations, and how often they are asked. */
const SETTLING = { maxMs: 3_000, pollMs: 5 } as const;
/** An unanswered request for a node's confirmation is repeated after this time, which doubles. */
const FIRST_CONFIRM_MS = 250;
/** How long a gateway that has just started waits for its place in the table. */
const JOINING = { maxMs: 5_000, pollMs: 20 } as const;
const ABORT_INTERVAL_MS = 500;
const UNCHANGED = 'ERR the prefixes were not changed:';
const ABORTED = 'a member of the cluster has failed or changed';

export interface RelocationsParts {
  readonly ports: Pick<GatewayPorts, 'data' | 'rng' | 'logger'>;
  readonly options: GatewayOptions;
  readonly subjects: Subjects;
  readonly gate: RelocationGate;
  readonly queries: GatewayQueries;
  routing(): RoutingTable | undefined;
  change(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void): void;
}

export class Relocations {
  /** By id, the relocations that this gateway runs, each with the end of its time. */
  private readonly running = new Map<number, number>();
  /** By id, those of them that are copying, each with a function that ends its wait. */
  private readonly copying = new Map<number, (error: RespError) => void>();
  private readonly askUnsettled: Query;
  private pending:
    | { readonly storeId: number; readonly relocation: Relocation; readonly isDoomed: boolean }
    | undefined;
  private abortAtMs = 0;

  constructor(private readonly parts: RelocationsParts) {
    const { queries, gate, options } = parts;
    this.askUnsettled = queries.define(
      'relocation',
      (row) => (gate.isSettled(numberAt(row, 0)) ? [] : [[options.nodeId]]),
      {},
    );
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
    for (const [id, end] of this.copying) if (id !== this.pending?.relocation.id) end(new RespError(ABORTED));
    if (this.pending === undefined) return;
    const { gate, options, change } = this.parts;
    const { storeId, relocation, isDoomed } = this.pending;
    gate.sweep(nowMs);
    const isOver = relocation.gatewayId === options.nodeId && nowMs >= (this.running.get(relocation.id) ?? 0);
    if (!(isDoomed || isOver) || nowMs < this.abortAtMs) return;
    this.abortAtMs = nowMs + ABORT_INTERVAL_MS;
    change([{ type: 'Relocate', storeId, action: 'abort', relocation, atMs: 0 }], () => undefined);
  }

  *run(procedure: Procedure, request: RelocationRequest): Task<RelocationPlan> {
    const { ports, options } = this.parts;
    const { caller } = procedure;
    const { store, together, isDryRun, isForced } = request;
    // The plan and the errors count the keys of any prefix, which reveals their names.
    const refusal = caller.refusal([{ kind: 'entries', name: store.name }, READS_ALL_KEYS]);
    if (refusal !== undefined) throw new RespError(refusal);
    const routing = yield* this.joined(procedure);
    const plan = yield* settled(this.plan(procedure, routing, request));
    if (plan instanceof RespError) throw unchanged(plan);
    if (isDryRun) return plan;
    const relocation = {
      id: ports.rng.nextU32(),
      gatewayId: options.nodeId,
      together,
      ownership: ownershipDigest(routing.table),
    };
    const change = (action: 'begin' | 'switch' | 'abort', atMs = 0): Task<ChangeOutcome> =>
      caller.change({ type: 'Relocate', storeId: store.id, action, relocation, atMs });
    const beganAtMs = caller.monotonicMs();
    this.running.set(relocation.id, isForced ? Infinity : beganAtMs + MAX_PAUSE_MS);
    try {
      const begun = yield* change('begin');
      const copied = begun.ok
        ? yield* this.untilAborted(
            relocation.id,
            this.copy(procedure, routing, relocation.id, isForced || store.historyMs > 0),
          )
        : new RespError(begun.reason);
      const outcome = copied instanceof RespError ? copied : yield* change('switch', copied);
      const details = {
        store: store.name,
        together: JSON.stringify(together),
        keys: plan.keys,
        pauseMs: Math.round(caller.monotonicMs() - beganAtMs),
      };
      if (!(outcome instanceof RespError) && outcome.ok) {
        ports.logger.log('INFO', 'GATEWAY', 'the prefixes of a store were changed', { details });
        return plan;
      }
      const error = outcome instanceof RespError ? unchanged(outcome) : switchError(outcome);
      ports.logger.log('WARN', 'GATEWAY', 'a change of prefixes has failed', {
        details: { ...details, error: error.message },
      });
      if (begun.ok) yield* change('abort');
      throw error;
    } finally {
      this.running.delete(relocation.id);
    }
  }

  /** A gateway serves clients before the table lists it as reachable. A relocation of its own would count as abandoned until then. */
  private *joined(procedure: Procedure): Task<RoutingTable> {
    const { caller } = procedure;
    for (const endMs = caller.monotonicMs() + JOINING.maxMs; caller.monotonicMs() < endMs;) {
      const routing = this.parts.routing();
      if (routing?.reachable[routing.nodeIndexOf(this.parts.options.nodeId)] === 1) return routing;
      yield* caller.pause(JOINING.pollMs);
      procedure.check();
    }
    throw new RespError(`${UNCHANGED} the gateway has not joined the cluster yet`);
  }

  private *plan(
    procedure: Procedure,
    routing: RoutingTable,
    { store, together, isDryRun, isForced }: RelocationRequest,
  ): Task<RelocationPlan> {
    const obstacle =
      this.pending === undefined ? relocationObstacle(routing.table) : 'another change of prefixes is in progress';
    if (obstacle !== undefined) throw new RespError(obstacle);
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
    if (risks.length > 0 && !isForced && !isDryRun)
      throw new RespError(`${keys} keys would move, and ${risks.join(', and ')}; add FORCE to accept that`);
    return { keys, bytes, pauseMs, endsHistory, needsForce: risks.length > 0 };
  }

  /** A step that needs a lost node fails only at its deadline. The operator gets the reply before, and no further step begins. */
  private *untilAborted(id: number, copy: Task<number>): Task<number | RespError> {
    const result = yield* waitFor<number | RespError>((done) => {
      this.copying.set(id, done);
      startTask(settled(copy), done);
    });
    this.copying.delete(id);
    return result;
  }

  /** Returns the time of the switch. */
  private *copy({ caller }: Procedure, routing: RoutingTable, id: number, mayHaveHistory: boolean): Task<number> {
    const cancellation = (): string | undefined => {
      if (caller.monotonicMs() >= (this.running.get(id) ?? 0))
        return `the pause has exceeded ${MAX_PAUSE_MS} ms; add FORCE to accept that`;
      if (!mayHaveHistory && (caller.store()?.historyMs ?? 0) > 0)
        return 'a history was turned on meanwhile, and would end for the keys that move; add FORCE to accept that';
      return this.pending?.relocation.id === id ? caller.cancellation() : ABORTED;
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
    const owners = [...new Set(routing.table.partitions.flatMap((partition) => partition.owners))];
    yield* inParallel(owners.length, owners.length, (i) =>
      this.confirm(procedure, routing, routing.nodes[owners[i]].nodeId, id),
    );
    procedure.check();
    return steps.latestMs + 1;
  }

  /** Old copies are removed after the switch, so every owner must know of the relocation, and have the new ones on disk. */
  private *confirm(procedure: Procedure, { table }: RoutingTable, nodeId: string, id: number): Task {
    const { ports, subjects } = this.parts;
    let isConfirmed: boolean | undefined;
    for (let waitMs = FIRST_CONFIRM_MS; isConfirmed === undefined && waitMs < MAX_PAUSE_MS; waitMs *= 2) {
      procedure.check();
      isConfirmed = yield* waitFor<boolean | undefined>((done) =>
        ports.data.request(subjects.syncLog(nodeId), latin1Bytes(`${table.clusterId} ${id}`), waitMs, (outcome) =>
          done(outcome.ok ? outcome.message.payload[0] === 1 : undefined),
        ),
      );
    }
    if (!isConfirmed) throw new RespError(`the storage node ${nodeId} has not confirmed the copy`);
  }
}

function unchanged({ code, message }: RespError): RespError {
  return new RespError(
    `${UNCHANGED} ${code === 'NOREPLICAS' ? 'a replica is down or behind' : message.replace(/^ERR /, '')}`,
  );
}

function switchError(outcome: Exclude<ChangeOutcome, { ok: true }>): RespError {
  const text = changeErrorText(outcome);
  return text.startsWith('ERR ')
    ? unchanged(new RespError(text))
    : new RespError(`${text}; STORE INFO shows which prefixes are in effect`);
}
