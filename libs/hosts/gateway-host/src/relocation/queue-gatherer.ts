/** Gathers queues and small sets of keys without an operator. It collects the facts, and `decideGathering` decides. */
import { type NodeMemory, type Procedure, settled } from '#libs/commands';
import {
  type GatheredPrefix,
  gatheringOf,
  gatheringReason,
  MAX_GATHERED_PREFIXES,
  ownPrefixes,
  relocationObstacle,
  type RoutingTable,
  type TableStore,
  withGathered,
} from '#libs/control/cluster';
import { backoffMs, startTask, type Task, waitFor } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { placementOf } from '../diagnostics/advice/crossing-samples.js';
import type { PlacementAdvisor } from '../diagnostics/advice/placement-advisor.js';
import { bytesText, type Traffic, validPrefix } from '../diagnostics/advice/prefix-choice.js';
import {
  decideGathering,
  type GatheringDecision,
  type Measurement,
  overlaps,
  REFUSALS,
} from '../diagnostics/advice/queue-choice.js';
import type { Query, QueryParts } from '../diagnostics/gateway-queries.js';
import { hasOnlyNewKeys } from './new-keys.js';
import { NotChanged, PAUSE_COST, type Relocations } from './relocations.js';

/** A review follows once keys were reused in this many different seconds, so a single burst starts none. */
const ACTIVE_SECONDS = 3;
/** The wait after a switch. That after an aborted automatic change doubles each time, up to the second number. */
const REST_MS = 10_000;
const MAX_REST_MS = 3_600_000;
/** A measurement passes over all keys of the store, so its result is reused for this long. A failed one is repeated sooner, as is one that has found only new keys. */
const MEASUREMENT_MS = { result: 300_000, brief: 30_000 } as const;
/** A decision makes at most this many new measurements. Later decisions continue with the other prefixes. */
const MAX_MEASUREMENTS = 8;
/** Compression keeps a growing store just below this, and eviction keeps a full one above it. */
const SHORT_MEMORY_SHARE = 0.88;

export interface QueueGathererParts extends QueryParts {
  readonly advisor: PlacementAdvisor;
  readonly relocations: Relocations;
  /** Returns a procedure of the gateway's own in a store. */
  procedureIn(store: TableStore): Procedure;
  /** Whether a restore or an undo is running through this gateway. */
  isRestoring(): boolean;
}

export class QueueGatherer {
  private readonly askRestoring: Query;
  /** By placement and prefix. */
  private readonly measurements = new Map<string, { readonly value: Measurement; readonly untilMs: number }>();
  private isReviewing = false;
  private secondAtMs = 0;
  private seenSamples = 0;
  private seenUrgent = 0;
  private activeSeconds = 0;
  private restsUntilMs = 0;
  private aborts = 0;
  private before: RoutingTable | undefined;

  constructor(private readonly parts: QueueGathererParts) {
    this.askRestoring = parts.queries.define('restoring', () => (parts.isRestoring() ? [[1]] : []), {});
    parts.advisor.explain = (store, traffic, prefixes) => this.explain(store, traffic, prefixes);
  }

  /** Every gateway sees the end of each change, so all of them wait. */
  onTable(routing: RoutingTable): void {
    const { before = routing } = this;
    this.before = routing;
    for (const { id, placement } of before.table.stores) {
      const pending = routing.table.stores.find((store) => store.id === id)?.placement?.pending;
      const hasSwitched = routing.switchesOf(id) > before.switchesOf(id);
      if (!hasSwitched && (placement?.pending?.isAutomatic !== true || placement.pending.id === pending?.id)) continue;
      this.aborts = hasSwitched ? 0 : this.aborts + 1;
      this.restsUntilMs = this.parts.ports.clock.monotonicMs() + backoffMs(this.aborts, REST_MS, MAX_REST_MS);
    }
  }

  tick(nowMs: number): void {
    const { reusingSamples, urgentQueues } = this.parts.advisor.samples;
    const isUrgent = urgentQueues !== this.seenUrgent;
    if ((reusingSamples === this.seenSamples && !isUrgent) || nowMs - this.secondAtMs < 1_000) return;
    [this.secondAtMs, this.seenSamples] = [nowMs, reusingSamples];
    if (
      (++this.activeSeconds < ACTIVE_SECONDS && !isUrgent) ||
      this.isReviewing ||
      nowMs < this.restsUntilMs ||
      !this.parts.options.gathersQueues
    )
      return;
    [this.activeSeconds, this.seenUrgent] = [0, urgentQueues];
    this.isReviewing = true;
    startTask(settled(this.review()), () => (this.isReviewing = false));
  }

  private *review(): Task {
    const trafficOf = yield* waitFor<(store: TableStore) => Traffic>((done) =>
      this.parts.advisor.samples.collect(done),
    );
    for (const store of this.parts.routing()?.table.stores ?? []) {
      const traffic = trafficOf(store);
      if (!traffic.crossings.some(({ withSameQueue, withSameKeys }) => withSameQueue + withSameKeys > 0)) continue;
      const { chosen } = yield* this.decide(store, traffic);
      const added = [...chosen].map(([prefix, transactions]) => ({
        prefix: validPrefix(prefix) as string,
        transactions,
      }));
      if (added.length > 0) yield* this.gather(store, added);
    }
  }

  private *gather(store: TableStore, added: readonly GatheredPrefix[]): Task {
    const { ports, relocations, procedureIn } = this.parts;
    // Another gateway's change may have ended during the measurements.
    if (ports.clock.monotonicMs() < this.restsUntilMs) return;
    // The coordinators refuse these lists if the store's have changed since the decision.
    const lists = withGathered(store, added);
    // The measurement has shown that only new keys lose their history.
    const request = { edit: () => lists, isDryRun: false, isForced: store.historyMs > 0, isAutomatic: true };
    const result = yield* settled(relocations.run(procedureIn(store), request));
    for (const each of added) {
      const { prefix } = each;
      this.measurements.delete(scopeOf(store) + bytesText(prefix));
      const details = { store: store.name, prefix, reason: gatheringReason(each) };
      if (!(result instanceof RespError))
        ports.logger.log('INFO', 'GATEWAY', 'the keys of a prefix were gathered in one partition', { details });
    }
    this.restsUntilMs = Math.max(this.restsUntilMs, ports.clock.monotonicMs() + REST_MS);
  }

  private *explain(store: TableStore, traffic: Traffic, prefixes: readonly string[]): Task<string> {
    const { chosen, refused } = yield* this.decide(store, traffic);
    const reasons = prefixes.map(bytesText).map((prefix) => {
      if ([...chosen.keys()].some((each) => prefix.startsWith(each))) return 'it is about to be gathered';
      return refused.get(prefix) ?? [...refused].find(([each]) => overlaps(each, prefix))?.[1] ?? REFUSALS.noReuse;
    });
    return new Set(reasons).size === 1 ? reasons[0] : prefixes.map((prefix, i) => `${prefix} ${reasons[i]}`).join('; ');
  }

  /** Asks the nodes only if a prefix qualifies apart from their state. */
  private *decide(store: TableStore, traffic: Traffic): Task<GatheringDecision> {
    const { ports, advisor, relocations } = this.parts;
    const routing = this.parts.routing() as RoutingTable;
    const { prefixes, declined } = gatheringOf(store);
    const storageNodes = routing.nodes.filter(({ role, status }) => role === 'storage-node' && status !== 'left');
    const suspect = storageNodes.find(({ status }) => status === 'suspect');
    const facts = {
      traffic,
      obstacles: {
        off: !this.parts.options.gathersQueues,
        clusterPorts: storageNodes.some(({ endpoints }) => endpoints.respPort > 0),
        resting: ports.clock.monotonicMs() < this.restsUntilMs,
      },
      hasHistory: store.historyMs > 0,
      ownerFault: suspect ? `the storage node ${suspect.nodeId} is suspected` : relocationObstacle(routing.table),
      own: ownPrefixes(store).map(bytesText),
      gathered: prefixes.map(({ prefix }) => bytesText(prefix)),
      declined: declined.map(bytesText),
      freePrefixes: Math.min(advisor.freePrefixes(store), MAX_GATHERED_PREFIXES - prefixes.length),
      fixedPauseMs: PAUSE_COST.fixedMs,
      measurements: new Map<string, Measurement>(),
      mayMeasure: true,
    };
    for (let measured = 0; ;) {
      const decision = decideGathering(facts);
      const { toMeasure } = decision;
      if (toMeasure === undefined) return decision;
      if ('pressure' in facts.obstacles) {
        facts.measurements.set(toMeasure, yield* this.measurementOf(store, toMeasure));
        facts.mayMeasure = ++measured < MAX_MEASUREMENTS;
        continue;
      }
      Object.assign(facts.obstacles, {
        pressure: (yield* waitFor(advisor.fetchNodes)).some((node) => isShort(node, store)),
        restore: yield* waitFor<boolean>((done) =>
          this.askRestoring([], (rows, silent) => done(rows.length + silent.length > 0)),
        ),
        backup: yield* relocations.hasCuts(routing),
      });
      facts.measurements = this.recentMeasurements(store);
    }
  }

  /** Returns them by prefix, and forgets the outdated ones of all stores. */
  private recentMeasurements(store: TableStore): Map<string, Measurement> {
    const [placement, nowMs] = [scopeOf(store), this.parts.ports.clock.monotonicMs()];
    const recent = new Map<string, Measurement>();
    for (const [id, { value, untilMs }] of this.measurements) {
      if (nowMs >= untilMs) this.measurements.delete(id);
      else if (id.startsWith(placement)) recent.set(id.slice(placement.length), value);
    }
    return recent;
  }

  private *measurementOf(store: TableStore, prefix: string): Task<Measurement> {
    const { measurements } = this;
    const { clock } = this.parts.ports;
    const result = yield* settled(this.measure(store, prefix));
    const value = result instanceof RespError ? reasonOf(result) : result;
    const isBrief = result instanceof RespError || (store.historyMs > 0 && result !== REFUSALS.history);
    const untilMs = clock.monotonicMs() + MEASUREMENT_MS[isBrief ? 'brief' : 'result'];
    measurements.set(scopeOf(store) + prefix, { value, untilMs });
    return value;
  }

  private *measure(store: TableStore, prefix: string): Task<Measurement> {
    const procedure = this.parts.procedureIn(store);
    if (store.historyMs > 0 && !(yield* hasOnlyNewKeys(this.parts, procedure, prefix))) return REFUSALS.history;
    const edit = (): ReturnType<typeof withGathered> =>
      withGathered(store, [{ prefix: validPrefix(prefix) as string, transactions: 0 }]);
    const { pauseMs, keys } = yield* this.parts.relocations.run(procedure, {
      edit,
      isDryRun: true,
      isForced: false,
      isAutomatic: true,
    });
    return { copyMs: pauseMs - PAUSE_COST.fixedMs, keys };
  }
}

/** A measurement without a history does not show that the keys are new. */
function scopeOf(store: TableStore): string {
  return `${store.historyMs > 0} ${placementOf(store)}`;
}

function reasonOf(error: RespError): string {
  return error instanceof NotChanged ? error.reason : error.message.slice(error.code.length + 1);
}

function isShort(node: NodeMemory, { name }: TableStore): boolean {
  return [node, ...node.stores.filter((store) => store.name === name)].some(
    ({ usedBytes, limitBytes }) => limitBytes > 0 && usedBytes >= SHORT_MEMORY_SHARE * limitBytes,
  );
}
