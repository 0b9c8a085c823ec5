import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeClusterTable, settledPartition, storeFromPreset } from '#libs/control/cluster';
import { ByteWriter, crc32 } from '#libs/foundation/kernel';
import { TABLE_FILE } from '#libs/hosts/storage-host';
import { orderFolders, readFolders } from './folder-order.js';

let volume: string;
beforeEach(() => void (volume = mkdtempSync(join(tmpdir(), 'hypercache-volume-'))));
afterEach(() => rmSync(volume, { recursive: true }));

/** A table file in which the nodes with these numbers own the only partition. Below feature level 5, it lists none. */
function saved(tableVersion: number, owners: readonly number[], clusterId = 'a'): Uint8Array {
  const bytes = encodeClusterTable({
    featureLevel: 5,
    clusterId,
    clusterName: 'test',
    hashSeed: 1,
    tableVersion,
    partitions: [settledPartition(1, [...owners.keys()])],
    nodes: owners.map((number) => ({
      nodeId: `storage-${number}`,
      role: 'storage-node',
      incarnation: 1,
      softwareVersion: '1',
      endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
      zone: '',
      weight: 1,
      status: 'up',
    })),
    stores: [{ id: 0, ...storeFromPreset('general', { name: 'default' }) }],
    settings: [],
  });
  const writer = new ByteWriter(4 + bytes.length);
  writer.u32(crc32(bytes));
  writer.bytes(bytes, 0, bytes.length);
  return writer.toBytes();
}

const DAMAGED = Uint8Array.of(1, 2, 3, 4, 5);

it.each([
  ['a new volume', [], []],
  ['owners before a drained node', [saved(9, [2, 3]), saved(9, [2, 3]), saved(9, [2, 3])], [2, 3, 1]],
  ['an owner that stopped earlier last', [saved(5, [1, 2, 3]), saved(9, [1, 2, 3]), saved(9, [1, 2, 3])], [2, 3, 1]],
  [
    'an owner before a node that was replaced after it stopped',
    [saved(8, [1, 2]), saved(7, [1, 2]), saved(9, [2, 3])],
    [3, 2, 1],
  ],
  [
    'a damaged folder before a drained and an empty one',
    [saved(9, [4]), undefined, DAMAGED, saved(9, [4])],
    [4, 3, 1, 2],
  ],
  ['a table without owners before an empty folder', [undefined, saved(1, []), saved(1, [])], [2, 3, 1]],
  ['the owners of each cluster first', [saved(9, [2]), saved(9, [2]), saved(3, [3], 'b')], [2, 3, 1]],
])('orders %s', (_, files, order) => {
  for (const [index, file] of files.entries()) {
    const folder = join(volume, String(index + 1));
    mkdirSync(folder);
    writeFileSync(`${folder}.lock`, '');
    if (file !== undefined) writeFileSync(join(folder, TABLE_FILE), file);
  }
  expect(orderFolders(readFolders(volume), 'storage')).toEqual(order);
});
