import type { patternsInStore } from '#libs/commands';
import { latin1Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';

export type KeyPatterns = ReturnType<typeof patternsInStore>;

/** Whether one of the users may read `key`, and may write `other` without reading it. */
export function isWriteOnlyForReaders(users: readonly KeyPatterns[], key: Uint8Array, other: Uint8Array): boolean {
  return users.some(
    ({ readable, writable }) => covers(readable, key) && covers(writable, other) && !covers(readable, other),
  );
}

/** `allkeys` is recorded as `*`, and also covers the empty key. */
function covers(patterns: readonly string[], key: Uint8Array): boolean {
  return patterns.some((pattern) => pattern === '*' || globMatch(latin1Bytes(pattern), key, 0, key.length));
}
