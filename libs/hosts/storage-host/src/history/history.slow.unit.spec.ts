/** A store's history: pruning, failures that it survives, and its errors when it cannot answer. */
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { MIB } from '../storage-bench.support.spec.js';
import { HistoryRig, NIL, text } from './history-rig.support.spec.js';

const MINUTE = 60_000;

/** Advances time, running the timers a minute at a time. */
function wait(rig: HistoryRig, ms: number): void {
  rig.bench.time.freeze(ms);
  rig.bench.time.advance(3_000);
}

/** Recent versions are read from memory, so this has the version packed into a run by trimming. */
function withVersionOnDisk(): HistoryRig {
  const rig = new HistoryRig();
  rig.run([['set', 'a', '1']]);
  wait(rig, 70 * MINUTE);
  return rig;
}

describe('the history of a store', () => {
  it('prunes versions that were superseded before its retention period', () => {
    const rig = new HistoryRig();
    rig.run([
      ['set', 'still', 'here'],
      ['set', 'gone', '1'],
      ['del', 'gone'],
    ]);
    for (let i = 0; i < 20; i++) {
      rig.run([
        ['set', 'a', String(i)],
        ['pexpire', 'a', '99999999'],
        ['persist', 'a'],
      ]);
      wait(rig, 10 * MINUTE);
    }
    const rows = rig.one('history', 'a', 'count', '1000');
    expect(rows.match(/value_bytes/g)?.length).toBeLessThan(9);
    expect(rows.match(/value_bytes/g)?.length).toBeGreaterThan(5);
    expect(rig.one('getat', 'a', '-35m')).toBe(text('16'));
    expect(rig.one('getat', 'still', '-35m')).toBe(text('here'));
    expect(rig.one('getat', 'a', '-3h')).toMatch(/^-TRIMMED first=\d+ /);
    expect(rig.one('history', 'gone')).toBe('*0\r\n');
  });

  it('prunes large old values as soon as their deletion has left its retention period', () => {
    const rig = new HistoryRig({ historyMs: 2_000 });
    const keys = Array.from({ length: 200 }, (_, i) => `key${i}`);
    for (const key of keys) rig.one('set', key, 'v'.repeat(50_000));
    wait(rig, MINUTE);
    expect(rig.kept.bytes).toBeGreaterThan(9 * MIB);
    rig.run(keys.map((key) => ['del', key]));
    rig.bench.time.advance(5_000);
    expect(rig.kept.bytes).toBeLessThan(50_000);
  });

  it('prunes entries that were flushed before its retention period', () => {
    const rig = new HistoryRig();
    rig.run(Array.from({ length: 500 }, (_, i) => ['set', `key${i}`, 'v'.repeat(100)]));
    rig.run([['set', 'other', '1']], 3);
    rig.clear('flushdb');
    rig.run([['set', 'key1', 'new']]);
    rig.bench.time.advance(200);
    const before = rig.kept;
    expect(rig.restore(rig.nowMs, { mode: 'dryrun' })).toEqual([0, 0, 1, 0]);
    wait(rig, 70 * MINUTE);
    expect(rig.kept.count).toBeLessThan(20);
    expect(rig.kept.bytes).toBeLessThan(before.bytes / 20);
    expect(
      rig.run([
        ['getat', 'key1', '-1m'],
        ['getat', 'key2', '-1m'],
      ]),
    ).toEqual([text('new'), NIL]);
    expect(rig.run([['getat', 'other', '-1m']], 3)).toEqual([text('1')]);
  });

  it('keeps the past of a database however often another is flushed, until the flushes fill its limit', () => {
    const rig = new HistoryRig({ maxHistoryBytes: MIB });
    const flushOften = (count: number): void => {
      for (let i = 0; i < count; i++) {
        rig.run([['set', 'a', '1']], 9);
        rig.clear('flushdb', 9);
        rig.bench.time.advance(2);
      }
      rig.bench.time.advance(3_000);
    };
    rig.one('set', 'a', 'old');
    const early = String(rig.nowMs + 1);
    rig.bench.time.advance(10);
    rig.one('set', 'a', 'new');
    flushOften(300);
    rig.kill();
    expect(rig.one('getat', 'a', early)).toBe(text('old'));
    rig.run([['set', 'large', 'x'.repeat(900_000)]]);
    flushOften(300);
    expect(rig.one('getat', 'a', early)).toMatch(/^-TRIMMED .*because it reached MAXHISTORY/);
    expect(rig.bench.logger.matching(/has lost the versions before/)).toHaveLength(1);
  });

  it('does not grow by the flushes that remove nothing in a partition', () => {
    const rig = new HistoryRig();
    const key = rig.bench.keyIn(1);
    rig.one('set', key, 'kept');
    for (let i = 0; i < 1_000; i++) rig.clear('flushdb', 9);
    rig.run([['set', key, 'flushed']], 9);
    rig.clear('flushdb', 9);
    rig.bench.time.advance(200);
    expect(rig.kept.count).toBeLessThan(300);
    expect([0, 9].flatMap((database) => rig.run([['getat', key, '-0s']], database))).toEqual([text('kept'), NIL]);
  });

  it('stays within its size limit, and prunes the oldest versions first', () => {
    const rig = new HistoryRig({ maxHistoryBytes: MIB });
    for (let i = 0; i < 100; i++) {
      rig.run([['set', 'a', `${i} ${'x'.repeat(50_000)}`]]);
      rig.bench.time.advance(1_000);
    }
    rig.bench.time.advance(5_000);
    expect(rig.kept.bytes).toBeLessThan(MIB);
    expect(rig.kept.bytes).toBeGreaterThan(MIB / 2);
    expect(rig.one('getat', 'a', '-15s')).toMatch(/^\$50003\r\n9\d x/);
    expect(rig.one('getat', 'a', '-60s')).toMatch(/^-TRIMMED /);
  });

  it('reports when its size limit cuts the retention short, and not when the retention is raised', () => {
    const rig = new HistoryRig({ maxHistoryBytes: MIB, historyMs: MINUTE });
    const host = rig.bench.hosts.get('s1')!;
    const report = () => host.nodeStores.entryHistory!.report(host.stores.get(0)!);
    rig.run([['set', 'a', 'x'.repeat(600_000)]]);
    wait(rig, 2 * MINUTE);
    rig.alter({ maxHistoryBytes: MIB, historyMs: 60 * MINUTE });
    expect(report().history_cut_ms).toBe(0);
    for (let i = 0; i < 30; i++) {
      rig.run([['set', 'a', 'x'.repeat(50_000)]]);
      rig.bench.time.advance(200);
    }
    expect(report().history_cut_ms).toBe(report().history_since_ms);
    expect(report().history_cut_ms).toBeGreaterThan(rig.nowMs - 6_000);
  });

  it('is abandoned with a warning if the current values alone exceed its size limit', () => {
    const rig = new HistoryRig({ maxHistoryBytes: MIB });
    rig.run(Array.from({ length: 40 }, (_, i) => ['set', `key${i}`, 'x'.repeat(50_000)]));
    rig.bench.time.advance(5_000);
    expect(rig.one('history', 'key1')).toContain("the present values of store 'default' alone exceed");
    expect(rig.bench.hosts.get('s1')?.notices().join()).toContain('alone exceed');
    expect(rig.kept.count).toBeLessThan(3);
    expect(rig.bench.logger.matching(/has lost .*current values alone/)).toHaveLength(1);
    rig.clear('flushall');
    rig.bench.time.advance(2_000);
    expect(rig.one('history', 'key1')).toBe('*0\r\n');
    rig.run([['set', 'key1', 'x'.repeat(50_000)]]);
    rig.alter({ historyMs: 3_600_000, maxHistoryBytes: 64 * MIB });
    rig.bench.time.advance(1_000);
    expect(rig.one('getat', 'key1', '-0s')).toBe(text('x'.repeat(50_000)));
  });

  it('is not available for a tiered store', () => {
    const rig = new HistoryRig({ engine: 'tiered', historyMs: 0 });
    const refusal = '-ERR the store keeps no history: tiered stores have none\r\n';
    expect([rig.one('history', 'a'), rig.one('getat', 'a', '-1s')]).toEqual([refusal, refusal]);
    expect(rig.restore(rig.nowMs)).toBe(refusal);
  });

  it('delays nothing while its disk fails, and is complete afterwards', () => {
    const rig = new HistoryRig();
    rig.run([['set', 'a', '1']]);
    rig.bench.time.advance(100);
    const early = String(rig.nowMs);
    rig.fault = (operation) => (operation === 'apply' ? 'no-space' : undefined);
    rig.bench.time.advance(100);
    expect(
      rig.run([
        ['set', 'a', '2'],
        ['get', 'a'],
      ]),
    ).toEqual(['+OK\r\n', text('2')]);
    rig.bench.time.advance(100);
    expect(rig.bench.hosts.get('s1')?.notices().join()).toContain('the history of entries cannot be written');
    rig.fault = () => undefined;
    rig.bench.time.advance(2_000);
    expect(
      rig.run([
        ['getat', 'a', early],
        ['getat', 'a', '-1s'],
      ]),
    ).toEqual([text('1'), text('2')]);
    expect(rig.bench.hosts.get('s1')?.notices()).toEqual([]);
  });

  it('replies with an error if it cannot be read', () => {
    const rig = withVersionOnDisk();
    rig.fault = (operation) => (operation === 'read' ? 'io' : undefined);
    expect(rig.one('getat', 'a', '-0s')).toMatch(/^-IOERR /);
  });

  it('replies with an error if its data cannot be decoded', () => {
    const rig = withVersionOnDisk();
    rig.corrupt();
    expect(
      rig.run([
        ['getat', 'a', '-0s'],
        ['history', 'a'],
      ]),
    ).toEqual(Array(2).fill(expect.stringMatching(/^-IOERR /)));
    expect(rig.restore(rig.nowMs)).toMatch(/^-IOERR /);
    expect(rig.bench.logger.matching(/the history of entries does not read/)).toHaveLength(1);
    rig.bench.time.advance(5_000);
    rig.kill();
    expect(rig.one('get', 'a')).toBe(text('1'));
  });

  it('ignores or rejects malformed restore steps', () => {
    const rig = new HistoryRig();
    rig.run([['set', 'a', '1']]);
    rig.bench.time.advance(100);
    const step = (...words: string[]): string => rig.one('hc.restore', '0', ...words);
    const now = String(rig.nowMs);
    for (const from of ['', '00', 'ff', '0500000000', '04000000']) {
      expect(step('apply', now, '0', '-', from)).toBe('*5\r\n$-1\r\n:0\r\n:0\r\n:0\r\n:0\r\n');
    }
    expect(step('apply', now, '0', '-', '0')).toBe('-ERR syntax error\r\n');
    expect(step('apply', now, '0', 'xy', '-')).toBe('-ERR syntax error\r\n');
    expect(step('apply', now, '250', '-', '-')).toBe('-ERR syntax error\r\n');
    expect(step('apply', '-1', '0', '-', '-')).toContain('-ERR value is not an integer');
    expect(step('undo', now, '0', '-', '-')).toBe('-ERR syntax error\r\n');
    expect(rig.one('get', 'a')).toBe(text('1'));
  });

  it.each([
    [MIB, 0],
    [0, 2_000],
  ])(
    'continues across many restarts, with %i bytes retained and the table after %i ms',
    (retentionBytes, tableAfterMs) => {
      const valueOf = (i: number): string => `${i} `.padEnd(5_000, 'x');
      const rig = new HistoryRig({}, 2, { checkpointBytes: 10_000, retentionBytes });
      const times: number[] = [];
      for (let i = 0; i < 12; i++) {
        rig.run([['set', 'a', valueOf(i)]]);
        rig.bench.time.advance(300);
        times.push(rig.nowMs);
        rig.bench.time.advance(10);
        if (i % 3 === 2) rig.kill(tableAfterMs);
      }
      expect(rig.run(times.map((atMs) => ['getat', 'a', String(atMs)]))).toEqual(times.map((_, i) => text(valueOf(i))));
    },
  );

  it('starts again with a warning if the log does not reach back to where it ended', () => {
    const rig = new HistoryRig();
    rig.run([['set', 'a', '1']]);
    rig.bench.time.advance(100);
    const early = rig.nowMs;
    rig.alter({ historyMs: 0 });
    rig.run([['set', 'a', '2']]);
    rig.kill();
    rig.alter({ historyMs: 3_600_000 });
    rig.bench.time.advance(200);
    expect(
      rig.run([
        ['getat', 'a', String(early)],
        ['getat', 'a', '-0s'],
      ]),
    ).toEqual([expect.stringMatching(/^-TRIMMED /), text('2')]);
  });

  it('is removed completely if it was switched off while the node was down', () => {
    const rig = new HistoryRig();
    const [store] = rig.bench.stores;
    const other = { ...store, id: 1, name: 'other' };
    rig.bench.stores = [store, other];
    rig.bench.publishTable();
    rig.run([['set', 'a', 'old']]);
    rig.bench.time.advance(200);
    rig.bench.stores = [{ ...store, historyMs: 0 }, other];
    rig.kill();
    rig.run([['set', 'a', 'new']]);
    rig.bench.stores = [store, other];
    rig.bench.publishTable();
    rig.bench.time.advance(200);
    expect(rig.one('getat', 'a', '-0s')).toBe(text('new'));
    expect(rig.one('history', 'a')).not.toContain('old');
  });

  it('is available on the replica that takes over', () => {
    const persistence = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
    const replicated = new ReplicatedBench({ persistence }, { historyMs: 3_600_000 });
    const { bench } = replicated;
    replicated.wait(1_000);
    const call = (node: string, ...command: string[]): string => {
      const gateway = bench.gateway(node, 1, `g${bench.tableVersion}${command.join('')}`);
      gateway.post(command);
      replicated.wait(200);
      return gateway.replies.map((reply) => reply.text).join();
    };
    expect(call('s1', 'set', 'a', 'old')).toBe('+OK\r\n');
    const early = String(bench.time.wallMs());
    replicated.wait(100);
    call('s1', 'del', 'a');
    bench.kill('s1');
    replicated.lead('s2');
    replicated.wait(3_000);
    expect(call('s2', 'get', 'a')).toBe(NIL);
    expect(call('s2', 'getat', 'a', early)).toBe(text('old'));
  });
});
