/** What the markers of HISTORY-FORGET erase on a storage node, and what they leave. */
import { latin1Text } from '#libs/foundation/kernel';
import { HistoryRig, NIL, text } from '../history-rig.support.spec.js';
import { EVERYTHING, HOUR, JoinedCluster } from '../joined-cluster.support.spec.js';

const ERASED = expect.stringMatching(/^-TRIMMED .*HISTORY-FORGET/);
const FIELDS = Array.from({ length: 1_000 }, (_, i) => [`field${i}`, 'x'.repeat(100)]).flat();

function forget({ bench }, pattern: string): void {
  const marker = { database: 0, pattern, atMs: bench.time.wallMs() };
  bench.stores = bench.stores.map((store) => ({ ...store, forgetMarkers: [...(store.forgetMarkers ?? []), marker] }));
  bench.publishTable();
}

function hasSecret({ bench }, store): boolean {
  let rows: { value: Uint8Array }[] = [];
  store.read(EVERYTHING, { maxEntries: 1e9, maxBytes: 1e9 }, (_error, entries) => (rows = entries));
  bench.network.settle();
  return rows.some(({ value }) => latin1Text(value, 0, value.length).includes('SECRET'));
}

/** Returns a time between these commands and the next ones. */
function write(rig: HistoryRig, ...commands: string[][]): number {
  expect(rig.run(commands).filter((reply) => reply.startsWith('-'))).toEqual([]);
  rig.bench.time.advance(200);
  return rig.nowMs - 10;
}

it('erases superseded versions, keeps the current one, and never takes the gap for absence', () => {
  const rig = new HistoryRig();
  write(rig, ['set', 'p:flushed', 'SECRET']);
  rig.clear('flushdb');
  const others = ['a', 'b', 'c', 'd'].map((key) => ['set', key, 'old']);
  const earlyMs = write(rig, ['set', 'p:changed', 'SECRET'], ['set', 'p:deleted', 'SECRET'.repeat(20_000)], ...others);
  write(rig, ['set', 'p:changed', 'new'], ['del', 'p:deleted'], ['set', 'a', 'new']);
  expect(hasSecret(rig, rig.store)).toBe(true);
  forget(rig, 'p:*');
  expect(rig.one('history', 'p:changed')).not.toContain('SECRET');
  const laterMs = write(rig);
  expect(hasSecret(rig, rig.store)).toBe(false);
  rig.kill();
  const at = (ms: number) => rig.run(['p:changed', 'p:deleted', 'a'].map((key) => ['getat', key, `${ms}`]));
  expect([at(earlyMs), at(laterMs)]).toEqual([
    [ERASED, ERASED, text('old')],
    [text('new'), NIL, text('new')],
  ]);
  expect(rig.one('history', 'p:deleted')).toBe('*0\r\n');
  write(rig, ['set', 'p:deleted', 'again'], ['set', 'p:created', '1']);
  expect(rig.restore(earlyMs)).toEqual([1, 1, 3, 3]);
  expect([rig.one('get', 'p:changed'), rig.one('get', 'p:deleted')]).toEqual([text('new'), text('again')]);
});

it('erases the names of deleted keys once the retention has passed', () => {
  const rig = new HistoryRig();
  const earlyMs = write(rig, ['set', 'SECRET', '1']);
  write(rig, ['del', 'SECRET']);
  forget(rig, 'S*');
  write(rig);
  rig.bench.time.freeze(2 * HOUR);
  rig.bench.time.advance(3_000);
  expect(hasSecret(rig, rig.store)).toBe(false);
  expect(rig.one('getat', 'SECRET', `${earlyMs}`)).toMatch(/^-TRIMMED /);
});

it.each(['a marker', 'the retention'])('erases a removed field of a large hash after %s', (cause) => {
  const rig = new HistoryRig({}, 1);
  write(rig, ['hset', 'hash', 'token', 'SECRET', ...FIELDS]);
  write(rig, ['hdel', 'hash', 'token']);
  if (cause === 'a marker') forget(rig, 'hash');
  for (const ms of cause === 'a marker' ? [0] : [HOUR, HOUR / 8]) {
    rig.bench.time.freeze(ms);
    rig.bench.time.advance(3_000);
  }
  expect(hasSecret(rig, rig.store)).toBe(false);
  const laterMs = write(rig, ['hset', 'hash', 'one', 'more']);
  write(rig, ['del', 'hash']);
  expect([rig.restore(laterMs), rig.one('hlen', 'hash')]).toEqual([[1, 0, 0, 0], ':1001\r\n']);
});

it('keeps the past of a collection whose former name is forgotten', () => {
  const rig = new HistoryRig({}, 1);
  write(rig, ['hset', 'former', ...FIELDS]);
  const renamedMs = write(rig, ['rename', 'former', 'hash']);
  write(rig, ['del', 'hash']);
  forget(rig, 'former');
  write(rig);
  expect([rig.restore(renamedMs, { pattern: 'hash' }), rig.one('hlen', 'hash')]).toEqual([[1, 0, 0, 0], ':1000\r\n']);
});

it('is applied by an owner that was down, also to the changes that it had missed, and by a new owner', () => {
  const rig = new JoinedCluster();
  rig.set('SECRET');
  rig.wait(200);
  const earlyMs = rig.nowMs;
  rig.own(['s1', 's2', 's3']);
  rig.bench.kill('s2');
  rig.set('another SECRET');
  rig.set('public');
  rig.wait(200);
  forget(rig, 'key*');
  rig.wait(500);
  rig.start('s2');
  rig.wait(3_000);
  for (const node of ['s2', 's3']) {
    rig.lead(node);
    expect(rig.at(earlyMs)).toEqual(Array(40).fill(ERASED));
    expect(hasSecret(rig, rig.opened.get(node)!.at(-1))).toBe(false);
  }
});

it('keeps the past of a collection that is being restored while another key is forgotten', () => {
  const rig = new HistoryRig({}, 1);
  const elements = Array.from({ length: 14_000 }, (_, i) => `element${i}`);
  const filledMs = write(rig, ['rpush', 'list', ...elements], ['set', 'other', 'SECRET']);
  write(rig, ['del', 'list'], ['del', 'other']);
  let steps = 0;
  const onStep = (): void => {
    if (++steps !== 2) return;
    forget(rig, 'other');
    write(rig);
  };
  expect(rig.restore(filledMs, { pattern: 'list', onStep })).toEqual([1, 0, 0, 0]);
  expect(steps).toBeGreaterThan(2);
  rig.bench.time.advance(2_000);
  const restoredMs = write(rig);
  write(rig, ['del', 'list']);
  expect([rig.restore(restoredMs), rig.one('llen', 'list')]).toEqual([[1, 0, 0, 0], ':14000\r\n']);
});

it('does not let a running restore write a version that was erased after it had been read', () => {
  const rig = new HistoryRig({}, 1);
  const leakedMs = write(rig, ['hset', 'hash', ...FIELDS], ['set', 'token', 'SECRET']);
  write(rig, ['del', 'hash'], ['del', 'token']);
  let steps = 0;
  const onStep = (): void => {
    if (++steps !== 1) return;
    forget(rig, 'token');
    write(rig);
    expect([rig.one('getat', 'token', `${leakedMs}`), rig.one('get', 'token')]).toEqual([ERASED, NIL]);
  };
  expect([rig.restore(leakedMs, { onStep }), rig.one('get', 'token')]).toEqual([[1, 0, 0, 1], NIL]);
});
