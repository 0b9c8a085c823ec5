import { decoded, type Plain } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { MAX_DELIVERIES } from './consumer-visit.js';

describe('a stream with more entries than one delivery takes', () => {
  it('is delivered and claimed in parts', () => {
    const bench = new StorageBench(64 * 1024 * 1024);
    const run = (line: string): Plain[] => decoded(bench.run(line)) as Plain[];
    const lastId = `${MAX_DELIVERIES + 1}-0`;
    run('XGROUP CREATE s g 0 MKSTREAM');
    for (let i = 1; i <= MAX_DELIVERIES + 1; i++) run(`XADD s ${i} f v`);
    run('XREADGROUP GROUP g a STREAMS s >');
    expect(run('XREADGROUP GROUP g a STREAMS s >')).toEqual([['s', [[lastId, ['f', 'v']]]]]);
    expect(run('XAUTOCLAIM s g b 0 0 COUNT 1000000000 JUSTID')[0]).toBe(lastId);
    expect(run('XGROUP DELCONSUMER s g b')).toBe(MAX_DELIVERIES);
    expect(run('XPENDING s g')).toEqual([1, lastId, lastId, [['a', '1']]]);
  });
});
