/**
 * Clients that push to and pop from one queue of each collection type. Each queue's length follows a target that changes
 * every two seconds, so that it is emptied, packed, converted to trees, and large enough for copies of many chunks.
 */
import type { ClientCommand, CommandResult } from '../client-command.js';
import { gatewayName } from '../cluster-settings.js';
import type { Await, ExtraLoad } from '../cluster/extra-load.js';
import { findDivergence } from '../cluster/replica-state.js';
import { must } from '../raft/safety-checks.js';
import type { SimClient } from '../sim-client.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimRng } from '../sim-rng.js';
import { FILTER_KEYS, FilterLoad } from './filter-load.js';
import { QueueLedger } from './queue-ledger.js';
import { elementNamed, isElement, QUEUE_TYPES, type QueueType } from './queue-types.js';
import { RENAMED_KEYS, RenameLoad } from './rename-load.js';
import { WorkerLoad } from './worker-load.js';

const CLIENTS = 2;
const MAX_UNANSWERED = 3;
const TARGET_MS = 2_000;
const TARGET_LENGTHS = [0, 16, 60, 200, 200];
/** The share of commands that move a queue towards its target length. */
const TOWARDS_TARGET = 0.7;
/** Pops are small, because each unanswered one excuses the loss of this many elements. */
const MAX_POPPED = 3;
const MAX_PUSHED = 12;
const RETRY_MS = 20;
const READ_LIMIT_MS = 2_500;
const CONVERGENCE_LIMIT_MS = 20_000;

interface Queue {
  readonly type: QueueType;
  readonly ledger: QueueLedger;
  isSetUp: boolean;
  /** The elements that the first read after the load returned. */
  settled: string | undefined;
}

export class QueueLoad implements ExtraLoad {
  isOn = false;
  private readonly queues: readonly Queue[];
  private readonly clients = new Set<SimClient>();
  private readonly workers: WorkerLoad;
  private readonly renames: RenameLoad;
  private readonly filters: FilterLoad;
  private elements = 0;

  constructor(
    private readonly cluster: SimCluster,
    private readonly rng: SimRng,
  ) {
    this.queues = QUEUE_TYPES.map((type) => {
      const ledger = new QueueLedger(type.name, (finding) => cluster.find(finding));
      return { type, ledger, isSetUp: false, settled: undefined };
    });
    const shared = { cluster, isOn: () => this.isOn };
    this.workers = new WorkerLoad({ ...shared, rng: rng.fork('workers') });
    this.renames = new RenameLoad({ ...shared, rng: rng.fork('renames') });
    this.filters = new FilterLoad({ ...shared, rng: rng.fork('filters') });
  }

  get counts(): Readonly<Record<string, number>> {
    return {
      popped: this.queues.reduce((sum, { ledger }) => sum + ledger.poppedCount, this.workers.popped),
      filtered: this.filters.addedCount,
    };
  }

  private get hasUnanswered(): boolean {
    return (
      this.workers.hasUnanswered ||
      this.renames.hasUnanswered ||
      this.filters.hasUnanswered ||
      [...this.clients].some(({ pending }) => pending > 0)
    );
  }

  start(): void {
    this.isOn = true;
    this.workers.start();
    this.renames.start();
    this.filters.start();
    for (let client = 0; client < CLIENTS; client++) this.connect(this.rng.fork(`client ${client}`));
  }

  verify(until: Await): void {
    const client = this.cluster.connect(gatewayName(0));
    must(client !== undefined, 'the first gateway takes no connection in the end');
    until(() => (this.hasUnanswered ? 'a command on a collection has no reply' : undefined), READ_LIMIT_MS);
    const isRead = this.readAll(client);
    until(() => (isRead() ? undefined : 'a collection cannot be read'), READ_LIMIT_MS);
    const keys = [...this.queues.map(({ type }) => type.name), ...RENAMED_KEYS, ...FILTER_KEYS];
    until(() => findDivergence(this.cluster, keys), CONVERGENCE_LIMIT_MS);
  }

  /** Reads and checks every queue. The returned function reports whether all replies have arrived. */
  private readAll(client: SimClient): () => boolean {
    const unread = new Set(this.queues);
    const read = (queue: Queue): void =>
      client.send([commandOf(queue.type.read)], (result) => {
        if (result.outcome !== 'ok') return void this.cluster.queue.after(RETRY_MS, () => read(queue));
        const elements = elementsOf(queue.type, result);
        if (queue.type.keepsPopped === true) queue.ledger.verifyKept(elements);
        else queue.ledger.verify(elements);
        queue.settled ??= elements.join();
        if (queue.settled !== elements.join()) this.cluster.find(`${queue.type.name} changed after the load ended`);
        unread.delete(queue);
      });
    for (const queue of this.queues) read(queue);
    const areJobsRead = this.workers.verify(client);
    const areRenamedRead = this.renames.verify(client);
    const areFiltersRead = this.filters.verify(client);
    return () => unread.size === 0 && areJobsRead() && areRenamedRead() && areFiltersRead();
  }

  /** A client reconnects, to a random gateway, whenever its connection breaks. */
  private connect(rng: SimRng): void {
    if (!this.isOn) return;
    const { cluster } = this;
    const retry = (): void => void cluster.queue.after(rng.between(20, 100), () => this.connect(rng));
    const client = cluster.connect(gatewayName(rng.below(cluster.settings.gateways)), retry);
    if (client === undefined) return retry();
    this.clients.add(client);
    const resume = (): void => {
      if (!client.isOpen || !this.isOn) return;
      if (client.pending < MAX_UNANSWERED) this.send(client, rng);
      cluster.queue.after(rng.chance(0.4) ? rng.between(0, 2) : rng.between(5, 30), resume);
    };
    resume();
  }

  private send(client: SimClient, rng: SimRng): void {
    const queue = rng.pick(this.queues);
    const { type, ledger } = queue;
    if (type.setUp !== undefined && !queue.isSetUp) {
      return client.send([commandOf(type.setUp)], ({ outcome }) => (queue.isSetUp ||= outcome === 'ok'));
    }
    const period = Math.floor(this.cluster.queue.nowMs / TARGET_MS);
    const target = this.rng.fork(`${type.name} ${period}`).pick(TARGET_LENGTHS);
    const isShort = ledger.waiting.size < target;
    const choice = rng.below(100);
    if (rng.chance(TOWARDS_TARGET) === isShort || ledger.waiting.size === 0) {
      const elements = Array.from({ length: isShort ? 1 + rng.below(MAX_PUSHED) : 1 }, () =>
        elementNamed(++this.elements),
      );
      const settle = ledger.push(elements);
      return client.send([commandOf(type.push(elements, choice))], ({ outcome }) => settle(outcome));
    }
    const waiting = [...ledger.waiting];
    const known = Array.from({ length: isShort ? 1 : MAX_POPPED }, () => rng.pick(waiting));
    const settle = ledger.pop(known.length);
    client.send([commandOf(type.pop(known, choice))], (result) => settle(result.outcome, elementsOf(type, result)));
  }
}

function commandOf(words: readonly string[]): ClientCommand {
  return { words, steps: [], isCollection: true };
}

function elementsOf({ decode }: QueueType, { answers }: CommandResult): string[] {
  return answers
    .flatMap((answer) => (typeof answer === 'string' && decode ? decode(answer) : answer))
    .filter(isElement);
}
