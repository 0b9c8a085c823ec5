/** A cluster whose files and feeds can be searched for a leaked value. */
import { utf8Bytes } from '#libs/foundation/kernel';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { compressible } from '../../../../../test/support/values.js';
import { AuthoredCluster, fields } from './undo.support.spec.js';

export const SECRET = 'tok_9f8e7d6c5b4a39281706f5e4d3c2b1a0';
export const MINUTE_MS = 60_000;
const MIB = 2 ** 20;
export const COMPRESSED = { memoryLimitBytes: MIB, policy: 'noeviction' };
const FOLDERS = ['events/log', 'events/checkpoint'];

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

export class LeakyCluster extends AuthoredCluster {
  readonly admin = this.login();
  readonly values = new Map<string, string>();
  readonly storageOptions: object;

  constructor({ store = {}, retentionBytes = 64 * MIB, ...options } = {}) {
    const persistence = { sync: 'everysec', segmentBytes: 8 * MIB, checkpointBytes: 64 * MIB, retentionBytes };
    const storage = { persistence, repair: { isEnabled: false, intervalMs: 1e9, bytesPerSecond: 0 } };
    const diskSpace = { capacityBytes: 2 ** 40, freeBytes: 2 ** 39, isScarce: false, isFull: false };
    const definition = { historyMs: 0, changes: 'values', ...store };
    super({ partitionCount: 2, codec: DEFLATE_CODEC, diskSpace, storage, store: definition, ...options });
    this.storageOptions = storage;
  }

  /** Writes so many values that a store of 1 MiB compresses them. Half of them have the secret. Returns their keys. */
  fill(): readonly string[] {
    const leaked: string[] = [];
    for (let i = 0; i < 1_500; i += 50) {
      const pairs = Array.from({ length: 50 }, (_, j) =>
        j % 2 === 0 ? [`u:leaked${i + j}`, SECRET + compressible(i + j)] : [`u:kept${i + j}`, compressible(i + j)],
      );
      expect(this.admin.run(['mset', ...pairs.flat()])).toBe('OK');
      this.advance(100);
      for (const [key, value] of pairs) {
        if (key.includes('leaked')) leaked.push(key);
        else this.values.set(key, value);
      }
    }
    return leaked;
  }

  /** Leaks the secret into the log, dictionaries, a kept reply and a damaged file, and erases it while a node is down. */
  eraseWhileDown(node: string): void {
    const { admin } = this;
    const leaked = this.fill();
    admin.run('save');
    expect(fields(admin.run('store info default'))['compressed_items']).toBeGreaterThan(500);
    this.diskOf('s1').writeFileAtomic('events/log/0000000000000009.log.damaged', utf8Bytes(SECRET), () => undefined);
    this.stopStorage(node);
    this.advance(5_000);
    expect(admin.run(`getdel ${leaked[0]}`)).toContain(SECRET);
    admin.all(['del', ...leaked], 'history-forget match u:leaked*', 'save');
    expect(this.erasingNodes).toBe(3);
    this.advance(10_000);
    this.start(node);
  }

  /** A compressed entry has a plain key, so the keys reveal those. */
  expectErased(): void {
    this.awaitErasure();
    expect([...this.filesWith(SECRET), ...this.filesWith('u:leaked')]).toEqual([]);
    expect(this.admin.run(['mget', ...this.values.keys()])).toEqual([...this.values.values()]);
  }

  get erasingNodes(): number {
    return fields(this.admin.run('store info default'))['erasing_nodes'];
  }

  awaitErasure(erasingNodes = 0): void {
    for (let ms = 0; ms < 20 * MINUTE_MS && this.erasingNodes !== erasingNodes; ms += 10_000) this.advance(10_000);
    expect(this.erasingNodes).toBe(erasingNodes);
  }

  /** Names the files of the log that have the text. */
  filesWith(text: string, nodes = [...this.storage.keys()]): readonly string[] {
    const found: string[] = [];
    for (const node of nodes) {
      const disk = this.diskOf(node);
      const search = (path: string): void =>
        disk.readFile(path, (_error, bytes) => textOf(bytes).includes(text) && found.push(`${node}/${path}`));
      for (const folder of FOLDERS)
        disk.list(folder, (_error, names) => names.forEach((name) => search(`${folder}/${name}`)));
    }
    this.advance(1);
    return found;
  }

  start(node: string): void {
    this.addStorage(node, this.storageOptions);
    this.advance(6_000);
  }
}
