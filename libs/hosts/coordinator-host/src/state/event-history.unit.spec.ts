import fc from 'fast-check';
import { noticeOf, type AnyEventNotice } from '#libs/control/cluster';
import { ByteReader, ByteWriter, DecodeError } from '#libs/foundation/kernel';
import { EventHistory } from './event-history.js';

const notice = (index: number, nodeId = 's1'): AnyEventNotice =>
  noticeOf({ type: 'NodeDown', nodeId }, index, 1000 + index);
const ROOMY = { maxEvents: 1000, maxBytes: 1024 * 1024 };

function copyOf(history: EventHistory, bounds = ROOMY): EventHistory {
  const writer = new ByteWriter();
  history.write(writer);
  const copy = new EventHistory(bounds);
  copy.read(new ByteReader(writer.toBytes()));
  return copy;
}

describe('the history of events', () => {
  it('limits the events that clients cause to a tenth for each kind, also after a snapshot', () => {
    let history = new EventHistory(ROOMY);
    history.add(notice(1));
    const audited = { type: 'CommandAudited', command: 'FLUSHDB', store: 's', database: 0, error: '', count: 1 };
    for (let index = 2; index <= 1_201; index++) {
      history.add(noticeOf(index <= 151 ? audited : { type: 'ScriptsFlushed' }, index, 0));
      if (index === 120) history = copyOf(history);
    }
    const indexes = history.from({ since: 1, limit: 1_000, kinds: [] }).map(({ index }) => index);
    expect([indexes.length, ...[0, 1, 100, 101].map((at) => indexes[at])]).toEqual([201, 1, 52, 151, 1_102]);
    expect(history.encodedBytes).toBe(copyOf(history).encodedBytes);
  });

  it('keeps the latest events like a plain list, and returns them from any index, also after snapshots', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 8 }),
        fc.integer({ min: 0, max: 40 }),
        fc.nat(50),
        fc.integer({ min: 1, max: 12 }),
        (maxEvents, count, since, limit) => {
          const history = new EventHistory({ ...ROOMY, maxEvents });
          const all: AnyEventNotice[] = [];
          for (let index = 1; index <= count; index++) {
            history.add(notice(index));
            all.push(notice(index));
          }
          const kept = all.slice(-maxEvents);
          const expected =
            since === 0 ? kept.slice(-limit) : kept.filter(({ index }) => index >= since).slice(0, limit);
          for (const each of [history, copyOf(history, { ...ROOMY, maxEvents })]) {
            expect([each.count, each.firstIndex, each.lastIndex]).toEqual([
              kept.length,
              kept[0]?.index ?? 0,
              kept.at(-1)?.index ?? 0,
            ]);
            expect(each.from({ since, limit, kinds: [] })).toEqual(expected);
          }
        },
      ),
    );
  });

  it('finds the few node events among many partition events, also after snapshots', () => {
    const history = new EventHistory(ROOMY);
    const isAboutNodes = (index: number): boolean => index % 100 === 1;
    for (let index = 1; index <= 500; index++) {
      const served = noticeOf({ type: 'EpochServed', partition: index, epoch: 2 }, index, 1000);
      history.add(isAboutNodes(index) ? notice(index) : served);
    }
    for (const each of [history, copyOf(history)]) {
      const indexes = (since: number, limit: number, kinds: readonly string[]): readonly number[] =>
        each.from({ since, limit, kinds }).map(({ index }) => index);
      expect(indexes(0, 3, ['node'])).toEqual([201, 301, 401]);
      expect(indexes(2, 2, ['node'])).toEqual([101, 201]);
      expect(indexes(400, 3, ['node', 'partition'])).toEqual([400, 401, 402]);
      expect(indexes(0, 3, ['of a later release'])).toEqual([]);
    }
  });

  it('is bounded in bytes too, and keeps the newest event however long it is', () => {
    const history = new EventHistory({ maxEvents: 1000, maxBytes: 200 });
    for (let index = 1; index <= 50; index++) history.add(notice(index));
    expect(history.count).toBeLessThan(10);
    expect(history.lastIndex).toBe(50);
    const tiny = new EventHistory({ maxEvents: 1000, maxBytes: 1 });
    tiny.add(notice(1));
    tiny.add(notice(2));
    expect(tiny.from({ since: 0, limit: 10, kinds: [] })).toEqual([notice(2)]);
  });

  it('rejects encodings that are truncated, out of order or too long', () => {
    const history = new EventHistory(ROOMY);
    for (let index = 1; index <= 3; index++) history.add(notice(index));
    const writer = new ByteWriter();
    history.write(writer);
    const bytes = writer.toBytes();
    for (let length = 0; length < bytes.length; length++) {
      expect(() => new EventHistory(ROOMY).read(new ByteReader(bytes.subarray(0, length)))).toThrow(DecodeError);
    }
    const swapped = bytes.slice();
    swapped[4] = 9;
    expect(() => new EventHistory(ROOMY).read(new ByteReader(swapped))).toThrow(/event 2 is out of order/);
    expect(() => new EventHistory({ ...ROOMY, maxEvents: 2 }).read(new ByteReader(bytes))).toThrow(
      /3 events: too many/,
    );
  });
});
