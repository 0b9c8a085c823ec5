/** A broken invariant. It indicates a bug in HyperCache and is never used for invalid input. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/** Throws {@link AssertionError} if the invariant does not hold, in production too. Never exits the process. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Makes a switch over a sum type exhaustive: a missing case is a compile error. */
export function assertNever(value: never): never {
  throw new AssertionError(`unexpected value ${String(value)}`);
}
