/**
 * The cluster table beside a storage node's log. To read the log, the node needs the partition count, the key hash seed,
 * the stores, and the settings changed at runtime, which include its memory limit. The file is replaced atomically,
 * before the first event of a new store. It holds the whole table, from which lost coordinators are recovered.
 *
 * A file that was saved below feature level 5 has only the log facts: no version, members, owners or functions. Recovery
 * needs no more. The feature level is one of the facts, so the node replaces an older file before it applies a table.
 *
 * Until there is a table, the file lists the processes that have started here. So the single write that binds the
 * folder to a cluster also ends its claim to have lost nothing.
 */
import {
  type ClusterTable,
  decodeClusterTable,
  DEFAULT_STORE_ID,
  encodeClusterTable,
  hasSameRest,
  lastRaise,
  laterStoreId,
  settledPartition,
  type TablePartition,
  type TableStore,
} from '#libs/control/cluster';
import { DecodeError, equalBytes, UnsupportedVersionError } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { checked, withChecksum } from './checked-bytes.js';
import { decodeFirstStarts, encodeFirstStarts, isFirstStarts } from './first-starts.js';

export const TABLE_FILE = 'stores.table';

/** Decodes the file. Returns undefined if its node has not joined a cluster yet. Throws DecodeError. */
export function decodeSavedTable(bytes: Uint8Array): ClusterTable | undefined {
  const content = checked(bytes);
  return isFirstStarts(content) ? undefined : decodeClusterTable(content);
}

export class SavedTable {
  /** The cluster id in the table found at startup. Empty if there was none. */
  clusterId = '';
  /** The store `default` in that table. */
  defaultStore: TableStore | undefined;
  /** If there was no table, the processes that used the folder before. */
  predecessors: readonly number[] = [];
  /** The epoch of the latest raise of a replication factor that the file has, or 0. */
  raisedEpoch = 0;
  /** The table that was last read or written. */
  table: ClusterTable | undefined;
  /** The encoded log facts of the file. Empty if they are unknown. */
  private facts: Uint8Array = new Uint8Array(0);
  /** The last table with the same log facts. */
  private known: ClusterTable | undefined;

  constructor(
    private readonly disk: Disk,
    private readonly nodeId: string,
  ) {}

  /** Calls back with the log facts, which are undefined if this node has never been in a cluster. */
  load(done: (error: Error | undefined, table?: ClusterTable) => void): void {
    this.disk.readFile(TABLE_FILE, (error, bytes) => {
      if (error?.code === 'not-found') return done(undefined);
      if (error !== undefined) return done(error);
      try {
        done(undefined, this.read(bytes));
      } catch (cause) {
        if (!(cause instanceof DecodeError)) throw cause;
        const problem = `${TABLE_FILE} in the data folder does not read: ${cause.message}`;
        // A file of another release is not damaged, and the error already says which release to start.
        const isWhole = cause instanceof UnsupportedVersionError;
        const message = isWhole ? problem : `${problem}. ${adviceTo('move it and the folder events away')}`;
        done(new Error(message, { cause }));
      }
    });
  }

  private read(bytes: Uint8Array): ClusterTable | undefined {
    const content = checked(bytes);
    if (isFirstStarts(content)) {
      this.predecessors = decodeFirstStarts(content);
      return undefined;
    }
    const table = decodeClusterTable(content);
    this.table = table;
    this.facts = encodedFactsOf(table);
    this.clusterId = table.clusterId;
    this.raisedEpoch = lastRaise(table)?.epoch ?? 0;
    this.defaultStore = table.stores.find(({ id }) => id === DEFAULT_STORE_ID);
    return logFactsOf(table);
  }

  /**
   * Call this before the process contacts the cluster. Writes nothing if there is a table. A disk error does not stop
   * the node: at worst, its next process is considered to have lost its folder.
   */
  noteStart(incarnation: number, done: () => void): void {
    if (this.clusterId !== '') return done();
    this.disk.writeFileAtomic(TABLE_FILE, withChecksum(encodeFirstStarts([...this.predecessors, incarnation])), done);
  }

  /**
   * Returns the last store id that this folder has seen, if the table has not reached it. The coordinators have then forgotten
   * stores. The log may still have their records, which a new store with the same id would get at the next start.
   */
  storeIdBeyond(table: ClusterTable | undefined): number | undefined {
    const lastId = table?.lastStoreId ?? 0;
    const laterId = laterStoreId(lastId, this.table?.lastStoreId ?? 0);
    return laterId === lastId ? undefined : laterId;
  }

  /** Whether the node may hold data that no other node has. A file with only the log facts cannot rule that out. */
  get hasUnreplicatedData(): boolean {
    if (this.table === undefined) return false;
    const { nodes, partitions, stores } = this.table;
    if (nodes.length === 0) return true;
    const isOwn = (owners: readonly number[]): boolean => owners.some((index) => nodes[index].nodeId === this.nodeId);
    const held = partitions.flatMap(({ owners, outgoing }) => [owners, outgoing]).filter(isOwn);
    return held.some((owners) => owners.length === 1 || stores.some(({ replicas }) => replicas === 1));
  }

  /** Returns the error for a folder that has a log but not this file. */
  missing(): Error {
    return new Error(
      `${TABLE_FILE} is missing in the data folder, and the log there cannot be read without it. ${adviceTo('move the folder events away too')}`,
    );
  }

  /**
   * Whether the table must be saved before the node applies it: the log depends on it, or it moves data to or from this
   * node. A recovery from an older table would look for that data in the wrong place.
   */
  needsSaving(table: ClusterTable): boolean {
    return this.table === undefined || !this.hasFactsOf(table) || !hasSameHolders(this.table, table, this.nodeId);
  }

  /**
   * Whether the node may apply a table that it has failed to save. Records with a raised factor cannot be replayed under the
   * old table, and a recovery from it would take keys that have changed their partition for strays.
   */
  allowsUnsaved(table: ClusterTable): boolean {
    const hasSwitched = (saved: TableStore): boolean =>
      table.stores.some(
        ({ id, placement }) => id === saved.id && (placement?.switches ?? 0) > (saved.placement?.switches ?? 0),
      );
    return (lastRaise(table)?.epoch ?? 0) <= this.raisedEpoch && this.table?.stores.some(hasSwitched) !== true;
  }

  /** Whether the table makes this node a primary in an epoch that the file does not have. */
  promotesNode({ nodes, partitions }: ClusterTable): boolean {
    return partitions.some(
      ({ primary, epoch }, at) => nodes[primary]?.nodeId === this.nodeId && epoch !== this.table?.partitions[at]?.epoch,
    );
  }

  /** Whether the file lacks changes that the node may apply first, such as a failover. */
  isBehind(table: ClusterTable): boolean {
    return table.tableVersion !== this.table?.tableVersion;
  }

  save(table: ClusterTable, done: (error: Error | undefined) => void): void {
    const facts = this.hasFactsOf(table) ? this.facts : encodedFactsOf(table);
    const isNeeded = this.needsSaving(table);
    this.disk.writeFileAtomic(TABLE_FILE, withChecksum(encodeClusterTable(table)), (error) => {
      if (error === undefined) {
        this.table = this.known = table;
        this.facts = facts;
        this.raisedEpoch = lastRaise(table)?.epoch ?? 0;
      } else if (isNeeded) {
        // A write that failed late may still have replaced the file.
        this.known = undefined;
        this.facts = new Uint8Array(0);
      }
      done(error);
    });
  }

  /** Whether the file has the same stores and settings. */
  hasFactsOf(table: ClusterTable): boolean {
    if (this.known !== undefined && hasSameRest(this.known, table)) return true;
    const bytes = encodedFactsOf(table);
    if (bytes.length !== this.facts.length || !equalBytes(bytes, 0, this.facts, 0, bytes.length)) return false;
    this.known = table;
    return true;
  }
}

function adviceTo(resetStep: string): string {
  return `Bring the file back from a copy, or ${resetStep} and start once with HC_PERSISTENCE_ACCEPT_LOSS=yes: the node begins empty then.`;
}

/** A new table is compared several times before it is saved. */
const encodedFacts = new WeakMap<ClusterTable, Uint8Array>();

function encodedFactsOf(table: ClusterTable): Uint8Array {
  let bytes = encodedFacts.get(table);
  if (bytes === undefined) encodedFacts.set(table, (bytes = encodeClusterTable(logFactsOf(table))));
  return bytes;
}

/** Returns the part of a table that is needed to read the log. */
function logFactsOf({ switchEpoch: _, ...table }: ClusterTable): ClusterTable {
  const partition = settledPartition(1, []);
  const partitions = table.partitions.map(() => partition);
  return { ...table, tableVersion: 1, nodes: [], partitions, libraries: [], scriptGeneration: 0 };
}

/** Whether each partition that the node holds in either table has the same owners and outgoing owners in both. */
function hasSameHolders(before: ClusterTable, after: ClusterTable, nodeId: string): boolean {
  const holders = ({ nodes }: ClusterTable, { owners, outgoing }: TablePartition): string => {
    const ids = [owners, outgoing].map((indexes) => indexes.map((index) => nodes[index].nodeId));
    return ids.some((each) => each.includes(nodeId)) ? ids.join(' ') : '';
  };
  return after.partitions.every((partition, number) => {
    const earlier = before.partitions[number];
    return (
      (earlier === partition && before.nodes === after.nodes) || holders(before, earlier) === holders(after, partition)
    );
  });
}
