import * as fc from 'fast-check';
import { isoText, parseDuration, parseTime } from './times.js';

const NOW = Date.UTC(2026, 0, 2, 3, 4, 5, 678);

describe('human-readable times', () => {
  it.each([
    ['1766070000123', 1_766_070_000_123],
    ['-10m', NOW - 600_000],
    ['-250', NOW - 250],
    ['-1w', NOW - 7 * 86_400_000],
    ['2026-01-02', Date.UTC(2026, 0, 2)],
    ['2026-01-02T03:04', Date.UTC(2026, 0, 2, 3, 4)],
    ['2026-01-02 03:04:05', Date.UTC(2026, 0, 2, 3, 4, 5)],
    ['2026-01-02T03:04:05.6Z', Date.UTC(2026, 0, 2, 3, 4, 5, 600)],
    ['2026-01-02T03:04:05+01:30', Date.UTC(2026, 0, 2, 1, 34, 5)],
    ['now', NOW],
    ['now-5m', NOW - 300_000],
    ['-10min', NOW - 600_000],
    ['-1h30m', NOW - 5_400_000],
    ['-1M', NOW - 60_000],
    ['-7days', NOW - 7 * 86_400_000],
    ['20270101', 20_270_101],
    ['2027-01-01 12:00:00 UTC', Date.UTC(2027, 0, 1, 12)],
    ['2027-01-01 12:00:00 +0000', Date.UTC(2027, 0, 1, 12)],
    ['2027-01-01 12:00:00+00', Date.UTC(2027, 0, 1, 12)],
    ['2027-01-01 12:00:00-05', Date.UTC(2027, 0, 1, 17)],
    ['20270101T120000Z', Date.UTC(2027, 0, 1, 12)],
    ['2027-01-01T12:00:00,123456789+01:00', Date.UTC(2027, 0, 1, 11, 0, 0, 123)],
    ['2024-02-29', Date.UTC(2024, 1, 29)],
  ])('reads %s', (text, ms) => expect(parseTime(text, NOW)).toBe(ms));

  it.each([
    '',
    'now-',
    'now+5m',
    '-1h30',
    '-1M2d',
    '-1month',
    '20270101T120000',
    '2027-01-01 12:00 CET',
    '10m',
    '-',
    '--5',
    '-10y',
    '2026-13-01',
    '2026-02-29',
    '2026-01-02T24:00',
    '1e3',
    '9'.repeat(20),
  ])('refuses %j', (text) => expect(parseTime(text, NOW)).toBeUndefined());

  it('reads durations', () => {
    expect(['5', '5s', '24h', '7D', '1ms'].map(parseDuration)).toEqual([5, 5_000, 86_400_000, 604_800_000, 1]);
    expect(['', '-5', '5y', '1.5h', '9'.repeat(15) + 'w'].map(parseDuration)).toEqual(Array(5).fill(undefined));
  });

  it('writes and reads every time as Date does', () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max: Date.UTC(2400, 0) }), (ms) => {
        expect(isoText(ms)).toBe(new Date(ms).toISOString());
        expect(parseTime(isoText(ms), 0)).toBe(ms);
      }),
    );
  });
});
