import { ALL_DATABASES, utf8Bytes } from '#libs/foundation/kernel';
import { ErasedKeys } from './erased-keys.js';

describe('erased keys', () => {
  const forgetMarkers = [
    { database: ALL_DATABASES, pattern: '*', atMs: 10 },
    { database: 0, pattern: 'u:*', atMs: 20 },
    { database: 0, pattern: 'u:1', atMs: 30 },
  ];

  it.each([
    [0, 'u:1', 0, 30],
    [0, 'u:2', 20, 20],
    [0, 'u:2', 21, 0],
    [1, 'u:1', 0, 10],
    [0, 'other', 11, 0],
  ])('has in database %i for %s since %i the time %i', (database, key, sinceMs, untilMs) => {
    expect(new ErasedKeys({ forgetMarkers }).untilMs(database, utf8Bytes(key), sinceMs)).toBe(untilMs);
  });
});
