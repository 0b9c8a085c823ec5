/** A history that cannot keep up slows the writers of its store, instead of starting again. */
import { storeFromPreset } from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { MemoryOrderedStores } from '#libs/testing/ordered-memory';
import { MIB, StorageBench } from '../../storage-bench.support.spec.js';
import { text } from '../history-rig.support.spec.js';
import { runTask, waitFor } from '../storage/task.js';

const OK = '+OK\r\n';
const VALUE = 'x'.repeat(40_000);

function slowNode(maxHistoryBytes = 64 * MIB) {
  const bench = new StorageBench(1);
  const { time } = bench;
  const disk = { delayMs: 0, isFull: false };
  const ordered = new MemoryOrderedStores({
    runLater: (turn) => void time.after(disk.delayMs, turn),
    fault: (operation) => (disk.isFull && operation === 'apply' ? 'no-space' : undefined),
  });
  bench.stores = [3_600_000, 0].map((historyMs, id) => ({
    id,
    ...storeFromPreset('general', {
      name: id === 0 ? 'default' : 'plain',
      memoryLimitBytes: 64 * MIB,
      historyMs,
      maxHistoryBytes,
    }),
  }));
  const persistence = { sync: 'everysec', segmentBytes: 64 * 1024, checkpointBytes: 64 * MIB } as const;
  bench.node('s1', { persistence }, new MemoryDisk({ runLater: (turn) => time.endOfTurn(turn) }), ordered);
  bench.publishTable();
  time.advance(300);
  const gateway = bench.gateway();
  let flows = 0;
  const run = (command: string[], store = 0): string => {
    const before = gateway.replies.length;
    gateway.post({ command, store, flow: { id: ++flows, maxReplyBytes: MIB } });
    time.advance(50);
    return gateway.replies[before]?.text;
  };
  return { bench, disk, run };
}

it('defers writes until the history has caught up, and loses nothing of it', () => {
  const { bench, disk, run } = slowNode();
  run(['set', 'a', 'first']);
  const firstMs = bench.time.wallMs();
  bench.time.advance(10);
  disk.delayMs = 500;
  const replies = Array.from({ length: 100 }, () => run(['set', 'a', VALUE]).trim());
  expect(new Set(replies)).toEqual(new Set(['+OK', 'deferred']));
  for (let i = 0; i < 100 && run(['set', 'a', VALUE]) === OK; i++);
  expect([run(['strlen', 'a']), run(['set', 'a', '1'], 1)]).toEqual([':40000\r\n', OK]);
  disk.delayMs = 0;
  bench.time.advance(2_000);
  expect([run(['set', 'a', 'last']), run(['getat', 'a', String(firstMs)])]).toEqual([OK, text('first')]);
});

it('defers writes while trimming falls behind', () => {
  const { bench, run } = slowNode(MIB);
  const { chains } = bench.hosts.get('s1')!.nodeStores.entryHistory!['pruner'].parts;
  let unlock;
  runTask(chains.lock.hold(waitFor((done) => (unlock = done))), () => undefined);
  const replies = Array.from({ length: 100 }, () => run(['set', 'a', VALUE]));
  expect(new Set(replies.slice(0, 30))).toEqual(new Set([OK]));
  expect(new Set(replies.slice(-30))).toEqual(new Set([OK, 'deferred']));
  unlock();
  bench.time.advance(100);
  expect(Array.from({ length: 10 }, () => run(['set', 'a', '1']))).toEqual(Array(10).fill(OK));
});

it('limits the bytes of writers while the files are too large, but delays no light traffic', () => {
  const { bench, run } = slowNode();
  const { store } = bench.hosts.get('s1')!.nodeStores.entryHistory!['disk'];
  const accepted = (value: string, id = 0) =>
    Array.from({ length: 40 }, () => run(['set', 'a', value], id)).filter((reply) => reply === OK).length;
  store.fileBytes = (done) => done(undefined, 300 * MIB);
  bench.time.advance(3_000);
  expect([accepted('1'), accepted(VALUE, 1)]).toEqual([40, 40]);
  const count = accepted(VALUE);
  expect([count > 10, count < 16]).toEqual([true, true]);
  store.fileBytes = (done) => done(undefined, MIB);
  bench.time.advance(3_000);
  expect(accepted(VALUE)).toBe(40);
});

it('answers a read while writes keep the history from reaching the end of the log', () => {
  const { bench, disk, run } = slowNode();
  run(['set', 'a', 'first']);
  disk.delayMs = 120;
  const reader = bench.gateway('s1', 1, 'g2');
  run(['set', 'b', '1']);
  reader.post(['getat', 'a', '-0s']);
  for (let i = 0; i < 10; i++) run(['set', 'b', '1']);
  expect(reader.replies.map((reply) => reply.text)).toEqual([text('first')]);
});

it('does not hold writers for a disk that fails', () => {
  const { disk, run } = slowNode();
  disk.isFull = true;
  expect(Array.from({ length: 30 }, () => run(['set', 'a', VALUE]))).toEqual(Array(30).fill(OK));
});

it('reports a disk whose reads hang although nothing is written, and recovers with it', () => {
  const { bench, disk, run } = slowNode();
  const host = bench.hosts.get('s1')!;
  disk.delayMs = 20_000;
  runTask(host.nodeStores.entryHistory!['disk'].get(Uint8Array.of(1)), () => undefined);
  disk.delayMs = 0;
  bench.time.advance(16_000);
  expect(host.notices()).toEqual(['the history of entries cannot be read: its disk hangs']);
  expect(run(['history', 'a'])).toBe('-IOERR the disk of the history fails\r\n');
  bench.time.advance(5_000);
  expect(host.notices()).toEqual([]);
});
