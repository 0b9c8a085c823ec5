// A simulated cluster whose data folders can be written to real ones, and backed up from there.
import { createReadStream, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { RdbValue } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { replyConnectionOf, SimCluster, SIMULATION_EPOCH_MS } from '#libs/testing/simulator';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { decodeBackup } from '#libs/tools/backup';
import { StreamReader } from '#libs/tools/client';
import { backUpMoment, listDeletions } from './run-from-log.js';

const MIB = 1024 * 1024;
export type Contents = Record<string, string | string[]>;

function plain(value: RdbValue): string | string[] {
  if (value.type === 'string') return Buffer.from(value.bytes).toString();
  const { elements } = value;
  const textAt = (i: number) => Buffer.from(elements.at(i)).toString();
  return Array.from({ length: elements.count }, (_, i) => textAt(i));
}

export class PastCluster {
  readonly cluster: SimCluster;
  readonly folder = mkdtempSync(join(tmpdir(), 'hc-from-log-'));
  output = '';

  constructor(seed: number, settings = {}) {
    const tuning = { checkpointBytes: 64 * 1024, retentionBytes: 64 * MIB, backlogBytes: MIB };
    const usual = { gateways: 1, lateStorageNodes: 0, partitionCount: 4, replicas: 3, consistency: 'QUORUM' };
    this.cluster = new SimCluster({
      seed,
      settings: {
        ...usual,
        storageSync: 'everysec',
        mixesCompression: true,
        volumeBytes: 4_096 * MIB,
        tuning,
        ...settings,
      },
      onMachineTurn: () => undefined,
    });
    this.cluster.startAll();
    expect(this.cluster.runUntil(() => this.cluster.isReady)).toBe(true);
    this.wait(1_000);
  }

  get nowMs(): number {
    return SIMULATION_EPOCH_MS + Math.floor(this.cluster.queue.nowMs);
  }

  wait(ms: number): void {
    this.cluster.queue.runFor(ms);
  }

  /** Returns a time after all earlier writes, and before all later ones. */
  mark(): number {
    this.wait(10);
    const { nowMs } = this;
    this.wait(10);
    return nowMs;
  }

  connect() {
    return replyConnectionOf(this.cluster.connect('gw1'));
  }

  /** Runs commands that must succeed, in turn on one connection. */
  call(...lines: string[]): void {
    const connection = this.connect();
    for (const line of lines) {
      const replies = [];
      connection.send([line.split(' ')], (reply) => replies.push(reply));
      expect(this.cluster.runUntil(() => replies.length > 0)).toBe(true);
      if (replies[0] instanceof RespError) throw new Error(`${line}: ${replies[0].message}`);
    }
  }

  /** Writes the folders of the storage nodes as they are now, in the launcher's layout. */
  copyFolders(): void {
    this.remove();
    for (const { name, storage } of this.cluster.of('storage-node')) {
      for (const [path, bytes] of storage.copy()) {
        const file = join(this.folder, name, path);
        mkdirSync(dirname(file), { recursive: true });
        writeFileSync(file, bytes);
      }
    }
  }

  private get job() {
    const print = (text: string): void => void (this.output += `${text}\n`);
    return { reporter: { result: print, warn: print }, signal: new AbortController().signal, codec: DEFLATE_CODEC };
  }

  /** Returns the values by store, database and key. An expiry has an entry of its own. */
  async backup(atMs: number, { nodes = [''], storeNames = [], patterns = [] } = {}): Promise<Contents> {
    const path = join(this.folder, 'backup');
    const folders = nodes.map((node) => join(this.folder, node));
    await backUpMoment(this.job, path, { folders, atMs, storeNames, patterns });
    const contents: Contents = {};
    for await (const record of decodeBackup(path, new StreamReader(createReadStream(path)[Symbol.asyncIterator]()))) {
      for (const { key, value, expiresAtMs } of record.decode?.() ?? []) {
        const name = `${record.place.store} ${record.place.database} ${Buffer.from(key)}`;
        if (name in contents) throw new Error(`${name} is in the backup twice`);
        contents[name] = plain(value);
        if (expiresAtMs > 0) contents[`${name} expires`] = String(expiresAtMs);
      }
    }
    return contents;
  }

  async moments(): Promise<string[]> {
    this.output = '';
    await listDeletions(this.job, { folders: [this.folder], storeNames: [] });
    return this.output.trim().split('\n');
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
