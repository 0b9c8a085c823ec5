/** The steps charged for work outside the interpreter. They keep a step at a few nanoseconds for every kind of work. */
export const STEP_COSTS = {
  /** A command, including its execution by the host. */
  command: 400,
  /** Each argument of a command. */
  argument: 50,
  /** A Lua error, which unwinds the stack with a JavaScript exception. */
  error: 1500,
  /** Any call of a function that is written in JavaScript. */
  hostFunction: 30,
  /** One value that is converted between Lua and RESP. */
  value: 20,
  /** Formatting a number that is not an integer. */
  fraction: 1000,
  /** Formatting, parsing or packing a 64-bit integer. */
  wideInteger: 250,
  /** One byte of a format string that has such an integer. */
  formatByte: 20,
  hash: 500,
  logLine: 20_000,
  logByte: 16,
  /** One byte that is converted to or from a JavaScript string. */
  textByte: 4,
  /** The bytes of a value that are copied for one step. */
  bytesPerStep: 2,
} as const;
