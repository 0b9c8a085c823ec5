import { decodeChecked, decodePage, rangeOf, sizeOfRow } from '#libs/data/history';
import { ByteReader } from '#libs/foundation/kernel';
import type { Fate } from '#libs/testing/test-ports';
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { SUBJECTS, type TestOperation } from '../storage-bench.support.spec.js';
import { FLUSH_BYTES } from './storage/shard-flushes.js';

export const HOUR = 3_600_000;
const KIB = 1024;
const PERSISTENCE = { sync: 'everysec', segmentBytes: 64 * KIB, checkpointBytes: 64 * KIB } as const;
/** A few such values take several pages. */
export const LONG = 'x'.repeat(20_000);
export const EVERYTHING = { from: Uint8Array.of(0), to: Uint8Array.of(255) };
export const KEYS = Array.from({ length: 40 }, (_, i) => `key${i}`);

/** Two nodes have replicas of everything, and a third has nothing. */
export class JoinedCluster extends ReplicatedBench {
  private gateways = 0;

  constructor(historyMs = HOUR) {
    super({ persistence: PERSISTENCE, backlogBytes: 16 * KIB }, { historyMs }, 2);
    this.own(['s1', 's2']);
    // Push the first records out of every log, so that a joining node gets a snapshot.
    for (let i = 0; i < 5; i++) this.set(LONG);
    this.flush();
    this.wait(3_000);
  }

  get nowMs(): number {
    return this.bench.time.wallMs();
  }

  /** Runs the commands on the primary. */
  run(...commands: readonly (TestOperation | readonly string[])[]): readonly string[] {
    const gateway = this.bench.gateway(this.bench.partitions[0].owner, 100, `c${++this.gateways}`);
    const ids = gateway.post(...commands);
    for (let i = 0; i < 40 && gateway.replies.length < ids.length; i++) this.wait(25);
    const replies = new Map(gateway.replies.map(({ id, text: reply }) => [id, reply]));
    return ids.map((id) => replies.get(id) ?? 'no reply');
  }

  set(value: string): void {
    expect(this.run(...KEYS.map((key) => ['set', key, `${value} of ${key}`]))).toEqual(KEYS.map(() => '+OK\r\n'));
  }

  flush(): void {
    const routes = this.bench.partitions.map(({ epoch }, partition) => ({ partition, epoch, generation: 0 }));
    expect(this.run({ command: ['flushall'], partition: 0, routes: routes.slice(1) })).toEqual(['+OK\r\n']);
  }

  /** Writes enough to take several pages, and returns the time. */
  fill(): number {
    this.set(LONG);
    const filledMs = this.nowMs;
    this.wait(100);
    this.flush();
    return filledMs;
  }

  at(ms: number): readonly string[] {
    return this.run(...KEYS.map((key) => ['getat', key, `${ms}`]));
  }

  /** Returns the size that the node counts for its histories, and their actual size. */
  bytesAt(node: string): { readonly counted: number; readonly kept: number } {
    const host = this.bench.hosts.get(node)!;
    const store = host.stores.get(0);
    const bytes = { counted: store ? host.nodeStores.entryHistory!.report(store).history_bytes : 0, kept: 0 };
    this.opened
      .get(node)
      ?.at(-1)
      ?.read(EVERYTHING, { maxEntries: 1e9, maxBytes: 1e9 }, (_error, entries = []) => {
        for (const { key, value } of entries) {
          const kind = key[0];
          if (kind === rangeOf('shard').from[0] && !store) bytes.counted += new ByteReader(value, 8).u53();
          if (kind === rangeOf('cleared').from[0]) bytes.kept += FLUSH_BYTES;
          if (kind === rangeOf('version').from[0]) bytes.kept += sizeOfRow(key.length, value.length);
          if (kind === rangeOf('page').from[0]) bytes.kept += decodePage(key, value).rows.length;
          if (kind === rangeOf('value').from[0]) bytes.kept += (decodeChecked(key, value) ?? value).length;
          if (kind === rangeOf('block').from[0]) bytes.kept += rowBytesOf(value);
        }
      });
    this.wait(25);
    return bytes;
  }

  /** Sets the fate of history requests, starting with request number `from`. */
  answer(fate: Fate, from = 1): void {
    let asked = 0;
    this.bench.network.rule = ({ subject }) =>
      subject.startsWith(SUBJECTS.historyOf('')) && ++asked >= from ? fate : 'deliver';
  }

  /** Sets how far the history reaches back. */
  keep(historyMs: number): void {
    this.bench.stores = this.bench.stores.map((store) => ({ ...store, historyMs }));
    this.bench.publishTable();
  }

  drop(): void {
    this.bench.stores = [];
    this.bench.publishTable();
  }

  /** The third node gets a replica, and then leads. */
  join(): void {
    this.learn('s3', 1);
    this.wait(500);
    const report = this.bench.hosts.get('s1')?.replicas();
    expect(report?.find(({ nodeId }) => nodeId === 's3')?.copies).toBeGreaterThan(0);
    this.own(['s3', 's1', 's2']);
  }
}

function rowBytesOf(block: Uint8Array): number {
  let bytes = 0;
  for (const reader = new ByteReader(block); reader.remaining > 0;) {
    reader.skip(4);
    const length = reader.u32();
    reader.skip(length);
    bytes += length;
  }
  return bytes;
}
