import fc from 'fast-check';
import { compareWithRedis, words } from '../testing/differential.support.spec.js';

const name = fc.constantFrom('event', 'event', 'event', 'jobId', '7');
const value = fc.oneof(
  fc.constantFrom('', '5', '-5', '4096', '70000', '1766766000123', '007', 'completed'),
  fc.nat(200).map((length) => 'v'.repeat(length)),
  fc.nat(20).map((step) => 'v'.repeat(step < 18 ? step : 300 * step)),
);
const pairs = fc.oneof(words(name, value), words('event', value, 'jobId', value));
const threshold = fc.nat(400).map(String);
const limit = fc.oneof(fc.constant([]), fc.constant([]), words('LIMIT', threshold));
const trim = words(fc.constantFrom('MAXLEN', 'MINID'), '~', threshold, limit);

compareWithRedis('approximate trims', {
  setUp: fc
    .array(pairs, { minLength: 1, maxLength: 9 })
    .map((kinds) =>
      Array.from({ length: 400 }, (_, i) => ['XADD', 's', `${1 + i - (i % 3)}-*`, ...kinds[i % kinds.length]]),
    ),
  command: fc.oneof(words('XTRIM', 's', trim), words('XADD', 's', trim, '9000-*', pairs), words('XLEN', 's')),
  readBack: [['XLEN', 's']],
  runs: 15,
});

compareWithRedis('a capped stream', {
  setUp: fc
    .array(pairs, { minLength: 1, maxLength: 9 })
    .map((kinds) =>
      Array.from({ length: 400 }, (_, i) => [
        'XADD',
        's',
        'MAXLEN',
        '~',
        '150',
        `${i + 1}`,
        ...kinds[i % kinds.length],
      ]),
    ),
  command: words('XADD', 's', 'MAXLEN', '~', '120', '9000-*', pairs),
  readBack: [['XLEN', 's']],
  runs: 5,
});

compareWithRedis('a stream whose last entry was deleted', {
  setUp: fc.constant([
    ...Array.from({ length: 150 }, (_, i) => ['XADD', 's', `${i + 1}`, 'f', 'v']),
    ['XDEL', 's', '150'],
  ]),
  command: words('XTRIM', 's', 'MINID', '~', fc.constantFrom('149', '150', '150', '151')),
  runs: 5,
});
