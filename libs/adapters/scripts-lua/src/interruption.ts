export type InterruptionReason = 'abandoned' | 'steps' | 'memory' | 'stack' | 'reply-depth' | 'fault';

/**
 * Thrown through the interpreter to end a run at once. Lua's `pcall` cannot catch it. It is not an Error, because
 * capturing a stack trace would cost more than a short script.
 */
export class Interruption {
  constructor(readonly reason: InterruptionReason) {}
}

/** Carries an exception of the ScriptHost through the interpreter, so that it is not mistaken for an exceeded limit. */
export class HostFailure {
  constructor(readonly error: unknown) {}
}
