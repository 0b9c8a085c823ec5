/** A storage node whose store keeps a history, and whose disks outlive its process. */
import { storeFromPreset, type StoreOverrides } from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { latin1Bytes, hexText } from '#libs/foundation/kernel';
import { MemoryOrderedStores, type OrderedFault } from '#libs/testing/ordered-memory';
import type { OrderedStore, OrderedStores } from '#libs/foundation/ports';
import { MIB, StorageBench } from '../storage-bench.support.spec.js';
import { runTask, type Task } from './storage/task.js';

export const NIL = '$-1\r\n';
export const text = (value: string): string => `$${value.length}\r\n${value}\r\n`;

const CURSOR_SPAN = 2 ** 39;
const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;

export interface RestoreOptions {
  readonly database?: number;
  readonly pattern?: string;
  readonly mode?: string;
  readonly into?: number;
  /** Receives the reply of each step. Returns true to abandon the restore. */
  readonly onStep?: (reply: string) => boolean | void;
}

/** Restores one database to a time. Returns how many keys were set, deleted, unchanged and skipped, or the error. */
export function restoreIn(
  bench: StorageBench,
  nodeId: string | undefined,
  atMs: number,
  { database = 0, pattern = '', mode = 'apply', into, onStep }: RestoreOptions = {},
): readonly number[] | string {
  const totals = [0, 0, 0, 0];
  for (let partition = 0; partition < bench.partitionCount; partition++) {
    for (let from: string | undefined = '-'; from !== undefined;) {
      const shown = pattern === '' ? '-' : hexText(latin1Bytes(pattern));
      const cursor = String(partition * CURSOR_SPAN);
      const action = into === undefined ? mode : `${mode}:${into}`;
      const command = ['hc.restore', cursor, action, String(atMs), String(database), shown, from];
      const gateway = bench.gateway(nodeId ?? bench.partitions[partition].owner, 100, `restore${++restores}`);
      gateway.call({ command, partition });
      for (let ms = 0; ms < 1_000 && gateway.replies.length === 0; ms++) bench.time.advance(1);
      const reply: string = gateway.replies[0].text;
      if (onStep?.(reply) === true) return totals;
      if (reply.startsWith('-')) return reply;
      const lines = reply.split('\r\n');
      from = lines[1] === '$-1' ? undefined : lines[2];
      lines
        .filter((line) => line.startsWith(':'))
        .forEach((line, i) => {
          totals[i] += Number(line.slice(1));
        });
    }
  }
  return totals;
}

let restores = 0;

export function rewriteAt(bench: StorageBench, nodeId: string, as: (histories) => Task): void {
  let outcome: unknown = 'unfinished';
  runTask(as(bench.hosts.get(nodeId)!.nodeStores.entryHistory), (error) => (outcome = error));
  bench.network.settle();
  expect(outcome).toBeUndefined();
}

export class HistoryRig {
  readonly bench: StorageBench;
  fault: OrderedFault = () => undefined;
  private readonly disk: MemoryDisk;
  private readonly contents: MemoryOrderedStores;
  private opened: OrderedStore[] = [];
  private gateways = 0;

  constructor(
    store: Partial<StoreOverrides> = {},
    partitionCount = 2,
    private readonly persistence: { readonly retentionBytes?: number; readonly checkpointBytes?: number } = {},
  ) {
    this.bench = new StorageBench(partitionCount);
    const runLater = (turn: () => void): void => this.bench.time.endOfTurn(turn);
    this.disk = new MemoryDisk({ runLater });
    this.contents = new MemoryOrderedStores({ runLater, fault: (...asked) => this.fault(...asked) });
    this.alter({ historyMs: 3_600_000, ...store });
    this.start();
  }

  /** Changes the store's definition. */
  alter(store: Partial<StoreOverrides>): void {
    const fields = { name: 'default', memoryLimitBytes: 64 * MIB, ...store };
    this.bench.stores = [{ id: 0, ...storeFromPreset('general', fields) }];
    if (this.bench.hosts.size > 0) this.bench.publishTable();
  }

  /** Kills the process and starts another, which receives the cluster table after `tableAfterMs`. */
  kill(tableAfterMs = 0): void {
    this.bench.kill('s1');
    for (const store of this.opened.splice(0)) store.close(() => undefined);
    this.bench.network.settle();
    this.bench.partitions.forEach((each) => each.epoch++);
    this.start(tableAfterMs);
  }

  /** Rewrites the history's files with a function of old-histories.support.spec.ts. Call {@link kill} next. */
  rewrite(as: (histories) => Task): void {
    rewriteAt(this.bench, 's1', as);
  }

  /** Returns the replies in command order, whenever they arrive. */
  run(commands: readonly (readonly string[])[], database = 0): string[] {
    const gateway = this.bench.gateway('s1', 100, `g${++this.gateways}`);
    const ids = gateway.post(...commands.map((command) => ({ command, database })));
    this.bench.network.settle();
    const replies = new Map(gateway.replies.map(({ id, text: reply }) => [id, reply]));
    return ids.map((id) => replies.get(id) ?? 'no reply');
  }

  one(...command: string[]): string {
    return this.run([command])[0];
  }

  at(partition: number, command: readonly string[]): string {
    return this.bench.gateway('s1', 100, `g${++this.gateways}`).call({ command, partition })[0];
  }

  /** The history's ordered store. */
  get store(): OrderedStore {
    return this.opened.at(-1)!;
  }

  /** The number of history keys on disk, and their size including values. */
  get kept(): { readonly count: number; readonly bytes: number } {
    let kept = { count: 0, bytes: 0 };
    const range = { from: Uint8Array.of(0), to: Uint8Array.of(255) };
    this.opened.at(-1)?.read(range, { maxEntries: 1e9, maxBytes: 1e9 }, (_error, entries = []) => {
      kept = {
        count: entries.length,
        bytes: entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0),
      };
    });
    this.bench.network.settle();
    return kept;
  }

  /** Overwrites every value with garbage. */
  corrupt(): void {
    const [store] = this.opened.slice(-1);
    const range = { from: Uint8Array.of(0), to: Uint8Array.of(255) };
    store.read(range, { maxEntries: 1e9, maxBytes: 1e9 }, (_error, entries) => {
      const writes = entries.map(({ key }) => ({ key, value: Uint8Array.of(99, 99, 99) }));
      store.apply(writes, () => undefined);
    });
    this.bench.network.settle();
  }

  get nowMs(): number {
    return this.bench.time.wallMs();
  }

  /** Empties a database, or all of them, in every partition. */
  clear(command: 'flushdb' | 'flushall', database = 0): void {
    const routes = this.bench.partitions.map(({ epoch }, partition) => ({ partition, epoch, generation: 0 }));
    const gateway = this.bench.gateway('s1', 100, `g${++this.gateways}`);
    const operation = { command: [command], database, partition: 0, routes: routes.slice(1) };
    expect(gateway.call(operation)).toEqual(['+OK\r\n']);
  }

  /** See {@link restoreIn}. */
  restore(atMs: number, options?: RestoreOptions): readonly number[] | string {
    return restoreIn(this.bench, 's1', atMs, options);
  }

  private start(tableAfterMs = 0): void {
    this.bench.node('s1', { persistence: { ...PERSISTENCE, ...this.persistence } }, this.disk, this.ordered());
    this.bench.time.advance(tableAfterMs);
    this.bench.publishTable();
    this.bench.time.advance(200);
  }

  /** Returns one process's access to the on-disk stores. */
  private ordered(): OrderedStores {
    return {
      remove: (name, done) => this.contents.remove(name, done),
      open: (name, done) =>
        this.contents.open(name, (error, store) => {
          if (error === undefined) this.opened.push(store);
          done(error, store);
        }),
    };
  }
}
