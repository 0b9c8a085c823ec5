import { MARK_KEY } from '#libs/data/history';
import { MemoryOrderedStores } from '#libs/testing/ordered-memory';
import { CollectingLogger, ManualNetwork } from '#libs/testing/test-ports';
import { HistoryDisk } from '../storage/history-disk.js';
import { HistoryIndex } from '../storage/history-index.js';
import { HistoryLoader } from './history-loader.js';
import { MARK_BYTES } from '../storage/history-root.js';

it('finds no damage in a store that got its checksums before any shard had begun', () => {
  const network = new ManualNetwork();
  const { time } = network;
  const stores = new MemoryOrderedStores({ runLater: (turn) => time.endOfTurn(turn) });
  const disk = new HistoryDisk(stores, time, new CollectingLogger());
  disk.apply([{ key: MARK_KEY, value: new Uint8Array(MARK_BYTES) }], () => undefined);
  network.settle();
  for (let start = 0; start < 2; start++) {
    const index = new HistoryIndex(disk);
    const { shards } = index.add(0, 2);
    let outcome;
    disk.run(new HistoryLoader(disk, index, time.wallMs()).load(), (error) => {
      outcome = error ?? shards.map(({ isBroken }) => isBroken);
    });
    network.settle();
    expect(outcome).toEqual([false, false]);
  }
});
