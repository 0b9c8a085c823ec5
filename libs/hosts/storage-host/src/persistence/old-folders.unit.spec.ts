/** A storage node that starts on a data folder whose table was saved at a feature level below 8. */
import { type ClusterTable, encodeClusterTable, FEATURE_LEVEL, settledPartition } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { MemoryOrderedStores, type StoredKeys } from '#libs/testing/ordered-memory';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';
import { entries, OK, text, TIERED, tieredStore } from '../tier/tier-rig.support.spec.js';
import { withChecksum } from './checked-bytes.js';
import { decodeSavedTable, TABLE_FILE } from './saved-table.js';

const ENTRIES = entries(300, 8_000);

class OldFolder {
  readonly bench = new StorageBench();
  private readonly runLater = (turn: () => void): void => this.bench.time.endOfTurn(turn);
  readonly disk = new MemoryDisk({ runLater: this.runLater });
  private readonly contents = new Map<string, StoredKeys>();

  /** The log has no checkpoint. It has entries that expire, and more than the saved limit of the default store allows. */
  constructor(featureLevel: number, hasRollbackMark: boolean) {
    const { bench } = this;
    bench.stores = [DEFAULT_STORE, tieredStore()];
    const host = this.start(64 * MIB);
    bench.publishTable();
    const gateway = bench.gateway();
    for (const [key, value] of ENTRIES) {
      const writes = [
        { command: ['set', key, value], store: TIERED },
        ['set', key, value],
        ['set', `${key}t`, 'v', 'px', '5000'],
      ];
      expect(gateway.call(...writes)).toEqual([OK, OK, OK]);
    }
    bench.time.advance(1_000);
    host.stop(() => undefined);
    bench.network.settle();
    bench.kill('s1');
    bench.stores = [{ ...DEFAULT_STORE, memoryLimitBytes: MIB }, tieredStore()];
    this.write(TABLE_FILE, withChecksum(encodeClusterTable(savedAt(featureLevel, bench.makeTable()))));
    if (hasRollbackMark) this.write('damaged.log.txt', utf8Bytes('rolled back: the folder is a copy\n'));
  }

  start(checkpointBytes: number) {
    const { runLater, contents } = this;
    const persistence = { sync: 'everysec', segmentBytes: MIB, checkpointBytes } as const;
    return this.bench.node('s1', { persistence }, this.disk, new MemoryOrderedStores({ runLater, contents }));
  }

  get savedLevel(): number | undefined {
    let level: number | undefined;
    this.disk.readFile(TABLE_FILE, (_, bytes) => (level = decodeSavedTable(bytes)?.featureLevel));
    this.bench.network.settle();
    return level;
  }

  private write(path: string, bytes: Uint8Array): void {
    this.disk.writeFileAtomic(path, bytes, () => undefined);
    this.bench.network.settle();
  }
}

/** Below level 5, the file had only what is needed to read the log. */
function savedAt(featureLevel: number, table: ClusterTable): ClusterTable {
  if (featureLevel >= 5) return { ...table, featureLevel };
  const partitions = table.partitions.map(() => settledPartition(1, []));
  return { ...table, featureLevel, tableVersion: 1, nodes: [], partitions };
}

// A folder with the mark of a rollback has no log position for the coordinators to check.
it.each([
  [2, false],
  [4, true],
  [7, false],
  [8, false],
])('changes no data of level %i before it is admitted (rollback mark: %s)', (level, hasMark) => {
  const folder = new OldFolder(level, hasMark);
  const { bench } = folder;
  const host = folder.start(MIB);
  const log = host.persistence!.log;
  let turns = 0;
  host.onEvents = () => turns++;
  const expectUnchanged = (): void => {
    bench.time.advance(10_000);
    expect([turns, log.report?.checkpoints, log.report?.failedCheckpoints, folder.savedLevel]).toEqual([
      0,
      0,
      0,
      level,
    ]);
  };
  expect(bench.startErrors).toEqual([]);
  expectUnchanged();
  // This table lists the previous process.
  bench.publishTable(() => 1);
  expectUnchanged();

  const savedLevels = new Set<number | undefined>();
  host.onEvents = () => savedLevels.add(host.persistence?.table?.featureLevel);
  bench.partitions.forEach((each) => each.epoch++);
  bench.publishTable();
  bench.time.advance(2_000);
  expect([...savedLevels, folder.savedLevel]).toEqual([FEATURE_LEVEL, FEATURE_LEVEL]);
  expect(log.report?.checkpoints).toBeGreaterThan(0);
  const gateway = bench.gateway();
  expect(
    ENTRIES.filter(([key, value]) => gateway.call({ command: ['get', key], store: TIERED })[0] !== text(value)),
  ).toEqual([]);
});
