import { NO_LONG_WORK } from '#libs/foundation/ports';
import { MemoryOrderedStores } from '#libs/testing/ordered-memory';
import { CollectingLogger, ManualNetwork } from '#libs/testing/test-ports';
import { HistoryDisk } from './history-disk.js';

it('declares what follows a write or a read as long work', () => {
  const network = new ManualNetwork();
  const { time } = network;
  let depth = 0;
  const work = { ...NO_LONG_WORK, begin: () => void depth++, end: () => void depth-- };
  const stores = new MemoryOrderedStores({ runLater: (turn) => time.endOfTurn(turn) });
  const disk = new HistoryDisk(stores, time, new CollectingLogger(), work);
  const key = Uint8Array.of(4);
  const depths: number[] = [];
  disk.apply([{ key, value: key }], () => depths.push(depth));
  network.settle();
  disk.run(disk.get(key), () => depths.push(depth));
  network.settle();
  expect([...depths, depth]).toEqual([1, 1, 0]);
});
