/** The default MAXHISTORY, scaled down to 1 MiB. */
import { MIB } from '../../storage-bench.support.spec.js';
import { HistoryRig, text } from '../history-rig.support.spec.js';

const VALUE = 'x'.repeat(50_000);
const RETENTION_MS = 60_000;

function scaled(rig: HistoryRig, diskSpace?: object): void {
  const { limits } = rig.bench.hosts.get('s1')!.nodeStores.entryHistory;
  Object.assign(limits, { defaultBytes: MIB, diskSpace });
}

function limitOf(rig: HistoryRig): number {
  const host = rig.bench.hosts.get('s1')!;
  return host.nodeStores.entryHistory!.report(host.stores.get(0)!).history_limit_bytes;
}

/** Deletes a key, and writes three times the default limit. Returns a time before the deletion. */
function fill(rig: HistoryRig): string {
  rig.one('set', 'deleted', 'old');
  const before = String(rig.nowMs + 1);
  rig.bench.time.advance(10);
  rig.one('del', 'deleted');
  for (let i = 0; i < 60; i++) {
    rig.one('set', `key${i}`, VALUE);
    rig.bench.time.advance(50);
  }
  rig.bench.time.advance(3_000);
  return before;
}

it('grows with the data, and stays for the retention after a flush, also across a restart', () => {
  const rig = new HistoryRig({ maxHistoryBytes: MIB, historyMs: RETENTION_MS });
  scaled(rig);
  const before = fill(rig);
  expect(rig.one('getat', 'deleted', before)).toBe(text('old'));
  const full = String(rig.nowMs - 1);
  rig.clear('flushall');
  rig.bench.time.advance(3_000);
  expect(rig.one('getat', 'key3', full)).toBe(text(VALUE));
  rig.kill(1);
  scaled(rig);
  rig.bench.time.advance(3_000);
  expect(rig.one('getat', 'key3', full)).toBe(text(VALUE));
  rig.bench.time.advance(2 * RETENTION_MS + 3_000);
  expect(limitOf(rig)).toBe(MIB);
});

it('leaves most of the free disk space to other files', () => {
  const rig = new HistoryRig({ maxHistoryBytes: MIB });
  const disk = { capacityBytes: 100 * MIB, freeBytes: 15 * MIB };
  scaled(rig, disk);
  fill(rig);
  expect(Math.round(limitOf(rig) / MIB)).toBe(6);
  disk.freeBytes = 0;
  expect(limitOf(rig)).toBe(MIB);
});
