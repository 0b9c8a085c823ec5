import { StorageBench } from '../testing/storage-bench.support.spec.js';

describe('the handler of a blocking command, without a gateway that waits', () => {
  it.each([
    ['BLPOP a b 0', 'RPUSH b 1', '*-1\r\n', '*2\r\n$1\r\nb\r\n$1\r\n1\r\n'],
    ['BLMPOP 0 2 a b LEFT', 'RPUSH b 1', '*-1\r\n', '*2\r\n$1\r\nb\r\n*1\r\n$1\r\n1\r\n'],
    ['BRPOPLPUSH a b 0', 'RPUSH a 1', '$-1\r\n', '$1\r\n1\r\n'],
    ['BZPOPMAX a b 0', 'ZADD b 2 m', '*-1\r\n', '*3\r\n$1\r\nb\r\n$1\r\nm\r\n$1\r\n2\r\n'],
  ])('runs %s as its non-blocking form', (pop, push, nil, reply) => {
    const bench = new StorageBench();
    expect(bench.run(pop)).toBe(nil);
    bench.run(push);
    expect(bench.run(pop.replace(' 0', ' -1'))).toBe('-ERR timeout is negative\r\n');
    expect(bench.run(pop)).toBe(reply);
  });
});
