/** An expected failure of a tool. The command prints the message and exits with 1. */
export class ToolError extends Error {}
