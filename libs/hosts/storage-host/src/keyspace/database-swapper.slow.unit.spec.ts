import { readableChange } from '#libs/commands';
import { ChangeExtractor, ChangeReader, FEED_LEVELS } from '#libs/data/change-feed';
import { ByteWriter } from '#libs/foundation/kernel';
import { HistoryRig, NIL, text } from '../history/history-rig.support.spec.js';
import { entries, tieredStore, TierRig } from '../tier/tier-rig.support.spec.js';

const OK = '+OK\r\n';
const FIELDS = Array.from({ length: 4_000 }, (_, i) => `word ${i}`);

let gateways = 0;

function swap(rig: HistoryRig | TierRig, partitionCount = rig.bench.partitionCount): string {
  const routes = rig.bench.partitions.map(({ epoch }, partition) => ({ partition, epoch, generation: 0 }));
  const operation = { command: ['swapdb', '0', '1'], partition: 0, routes: routes.slice(1, partitionCount) };
  return rig.bench.gateway('s1', 100, `swap${++gateways}`).call(operation)[0];
}

/** The keys of the two databases, as `read` reports them. */
function fill(rig: HistoryRig): string[][] {
  rig.run([
    ['set', 'both', 'zero', 'pxat', '4000000000000'],
    ['set', 'a', 'only'],
    ['hset', 'large', ...FIELDS],
  ]);
  rig.run(
    [
      ['set', 'both', 'one'],
      ['hset', 'small', 'f', 'v'],
      ['hset', 'large', ...FIELDS.toReversed()],
    ],
    1,
  );
  rig.run([['set', 'both', 'two']], 2);
  return read(rig);
}

function read(rig: HistoryRig): string[][] {
  const commands = ['get both', 'pexpiretime both', 'get a', 'hget small f'].map((line) => line.split(' '));
  commands.push(['hget', 'large', FIELDS[0]], ['hget', 'large', FIELDS.at(-1)!]);
  return [0, 1, 2].map((database) => rig.run(commands, database));
}

describe('SWAPDB', () => {
  it('exchanges keys of all types with their expiries, durably', () => {
    const rig = new HistoryRig({ historyMs: 0, timestamps: true });
    const [zero, one, two] = fill(rig);
    expect(zero[4]).toBe(text(FIELDS[1]));
    rig.one('hc.checkpoint');
    rig.bench.time.advance(1_000);
    expect(swap(rig)).toBe(OK);
    expect(read(rig)).toEqual([one, zero, two]);
    rig.one('hset', 'large', 'later', 'v');
    rig.kill();
    expect(read(rig)).toEqual([one, zero, two]);
    expect(rig.one('hget', 'large', 'later')).toBe(text('v'));
    expect(swap(rig)).toBe(OK);
    expect(read(rig)).toEqual([zero, one, two]);
  });

  it('shows in the history of both databases', () => {
    const rig = new HistoryRig();
    fill(rig);
    rig.bench.time.advance(10_000);
    swap(rig);
    rig.bench.time.advance(10_000);
    const commands = ['getat both -15s', 'getat both -5s', 'getat a -15s', 'getat a -5s'].map((line) =>
      line.split(' '),
    );
    expect(rig.run(commands, 0)).toEqual([text('zero'), text('one'), text('only'), NIL]);
    expect(rig.run(commands, 1)).toEqual([text('one'), text('zero'), NIL, text('only')]);
  });

  it('records one batch, with a deletion and a write for each key in the feed', () => {
    const rig = new HistoryRig({ historyMs: 0, changes: 'values' }, 1);
    rig.run([
      ['set', 'a', '1'],
      ['set', 'short', '1', 'px', '1'],
    ]);
    rig.run([['hset', 'large', ...FIELDS]], 1);
    rig.bench.time.advance(2);
    const batches: string[][] = [];
    rig.bench.hosts.get('s1')!.onEvents = ({ writer, length }) => {
      const changes = new ByteWriter();
      new ChangeExtractor(1, Uint8Array.of(FEED_LEVELS.values), () => false).extract(
        writer.buffer,
        0,
        length,
        1,
        0,
        changes,
      );
      const reader = new ChangeReader();
      reader.open(changes.toBytes());
      const lines: string[] = [];
      while (reader.advance()) {
        const { cause, database, key } = readableChange(reader, 'default');
        lines.push(`${cause} ${database} ${key}`);
      }
      batches.push(lines.toSorted());
    };
    swap(rig);
    expect(batches).toEqual([['deleted 0 a', 'deleted 1 large', 'expired 0 short', 'set 0 large', 'set 1 a']]);
  });

  it('changes nothing if it is refused', () => {
    const rig = new HistoryRig({ historyMs: 0 });
    const before = fill(rig);
    expect(swap(rig, 1)).toMatch(/^-TRYAGAIN/);
    rig.one('setbit', 'long', String(2 ** 27), '1');
    expect(swap(rig)).toMatch(/^-ERR SWAPDB is limited to \d+ bytes/);
    rig.one('mset', ...Array.from({ length: 40_000 }, (_, i) => `{a}${i}`));
    expect(swap(rig)).toMatch(/^-ERR SWAPDB is limited to \d+ keys/);
    expect(read(rig)).toEqual(before);
  });
});

describe('SWAPDB in a tiered store', () => {
  const store = { ...tieredStore({ name: 'default' }), id: 0 };
  const strings = entries(300, 10_000);
  const reads = [...strings.map(([key]) => ['get', key]), ['hget', 'large', FIELDS[0]], ['pexpiretime', 'key0']];
  const readBoth = (rig: TierRig) =>
    [0, 1].map((database) => reads.map((each) => rig.run([each], store.id, database)[0]));

  function filledRig(): TierRig {
    const rig = new TierRig(store);
    rig.one('hset', 'large', ...FIELDS);
    rig.run([['set', 'key0', 'one', 'pxat', '4000000000000']], store.id, 1);
    for (const entry of strings) rig.one('set', ...entry);
    rig.checkpoint();
    expect(rig.tier.count).toBeGreaterThan(200);
    return rig;
  }

  it('exchanges more values than fit in memory, durably', () => {
    const rig = filledRig();
    const [zero, one] = readBoth(rig);
    expect(zero.slice(0, -1)).toEqual([...strings.map(([, value]) => text(value)), text(FIELDS[1])]);
    expect(swap(rig)).toBe(OK);
    rig.bench.time.advance(1_000);
    expect(rig.engine.usedBytes).toBeLessThanOrEqual(rig.engine.limitBytes);
    expect(readBoth(rig)).toEqual([one, zero]);
    rig.kill();
    expect(readBoth(rig)).toEqual([one, zero]);
  });

  it('changes nothing if a value is unreadable', () => {
    const rig = filledRig();
    const before = readBoth(rig);
    rig.bench.time.advance(1_000);
    const failsAfter = rig.reads + 100;
    rig.fault = (operation) => (operation === 'get' && rig.reads > failsAfter ? 'io' : undefined);
    expect(swap(rig)).toMatch(/^-IOERR /);
    rig.fault = () => undefined;
    expect(readBoth(rig)).toEqual(before);
  });

  it('reads no value if they are too large together', () => {
    const rig = new TierRig(store);
    for (const entry of entries(200, 100_000)) rig.one('set', ...entry);
    const { reads: before } = rig;
    expect(swap(rig)).toMatch(/^-ERR SWAPDB is limited to \d+ bytes/);
    expect(rig.reads).toBe(before);
  });
});
