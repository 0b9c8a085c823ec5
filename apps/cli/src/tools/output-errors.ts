/** A reader such as `head` may close the output early, which is not a failure. */
export function exitOnOutputError(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') console.error(`the output cannot be written: ${error.message}`);
  process.exit(error.code === 'EPIPE' ? 0 : 1);
}
