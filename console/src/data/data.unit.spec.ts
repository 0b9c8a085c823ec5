import fc from 'fast-check';
import { base64UrlOf, bytesOf, fromBase64, literalPattern, shown, utf8 } from './bytes.js';
import { formatBytes, formatMs } from './format.js';
import { hitRatioBetween, trafficBetween } from './rates.js';

describe('bytes as text', () => {
  const tricky = fc.string({ unit: fc.constantFrom('\\', 'x', '4', '1', '\r', '\n', '\u202e', '\ufeff', 'é', '😀') });
  const anyBytes = fc.oneof(fc.uint8Array(), tricky.map(utf8));

  it('survive editing and links unchanged', () => {
    fc.assert(
      fc.property(anyBytes, (bytes) => {
        expect([...bytesOf(shown(bytes))]).toEqual([...bytes]);
        expect([...fromBase64(base64UrlOf(bytes))]).toEqual([...bytes]);
      }),
    );
  });

  it('are escaped only if they are binary or contain hidden characters', () => {
    expect(shown(utf8('<b>é\\\n'))).toEqual({ text: '<b>é\\\n', isEscaped: false });
    expect(shown(utf8('é\u001b[2J\r\u202e\\')).text).toBe('é\\x1b[2J\\x0d\\xe2\\x80\\xae\\\\');
    expect(shown(Uint8Array.of(0xff, 0x41, 0)).text).toBe('\\xffA\\x00');
    expect(shown(utf8('aé').subarray(0, 2), true)).toEqual({ text: 'a', isEscaped: false });
  });

  it('reject an incomplete escape', () => {
    expect(() => bytesOf({ text: 'a\\x4', isEscaped: true })).toThrow('A backslash must start');
  });

  it('become a pattern without wildcards', () => {
    expect(literalPattern('a*[b]?\\')).toBe('a\\*\\[b\\]\\?\\\\');
  });
});

describe('rates', () => {
  const latency = (command: string, ...buckets: [number, number][]) => ({
    command,
    calls: buckets.at(-1)![1],
    buckets: buckets.map(([limit, count]) => ({ le_us: limit, count })),
  });

  it('cover only the calls between two readings, without the polling itself', () => {
    const before = [latency('get', [128, 1000])];
    const after = [
      latency('get', [128, 1000], [1024, 1090]),
      latency('set', [8192, 10]),
      latency('hc.storereport', [64, 7]),
    ];
    const { perSecond, p50Ms, p99Ms } = trafficBetween(before, after, 2);
    expect(perSecond).toBe(50);
    expect(p50Ms).toBeCloseTo(0.512 * (1 + 50 / 90));
    expect(p99Ms).toBeCloseTo(4.096 * 1.9);
  });

  it('have gaps when idle and after a reset', () => {
    const reading = [latency('get', [128, 5])];
    expect(trafficBetween(reading, reading, 2)).toEqual({ perSecond: 0, p50Ms: null, p99Ms: null });
    expect(trafficBetween(reading, [], 2).perSecond).toBeNull();
    expect(hitRatioBetween([{ hits: 5, misses: 5 }], [{ hits: 8, misses: 6 }])).toBe(0.75);
    expect(hitRatioBetween([{ hits: 5, misses: 5 }], [{ hits: 1, misses: 9 }])).toBeNull();
  });

  it('are shown in a fitting unit', () => {
    expect([0.25, 1500, 5_400_000].map(formatMs)).toEqual(['250 µs', '1.5 s', '1.5 h']);
    expect([0, 1536].map(formatBytes)).toEqual(['0 B', '1.5 KiB']);
  });
});
