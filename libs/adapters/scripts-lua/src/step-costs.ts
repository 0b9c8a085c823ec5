/** The steps charged for work outside the interpreter. They keep a step at a few nanoseconds for every kind of work. */
export const STEP_COSTS = {
  /** A command, including its execution by the host. */
  command: 500,
  /** Each argument of a command. */
  argument: 50,
  /** A Lua error, which unwinds the stack with a JavaScript exception. */
  error: 1500,
  /** Any call of a function that is written in JavaScript. */
  hostFunction: 30,
  /** One value that is converted between Lua and RESP. */
  value: 15,
  /** Formatting a number that is not an integer. */
  fraction: 500,
  hash: 500,
  logLine: 20_000,
  logByte: 16,
  bytesPerStep: 2,
} as const;
