import { isatty } from 'node:tty';

const STOP_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP'];
const PARENT_POLL_MS = 200;
/** The command line that npx or an npm script gives to its shell, if it runs only `hypercache`, in the foreground. */
const NPM_FOREGROUND_COMMAND = /^["']?hypercache\b[^&]*$/;

/**
 * Calls `listener` for every signal that asks this process to stop. Returns a function that removes the listener.
 *
 * npm runs a command through a shell and forwards signals only to that shell. Some shells, such as dash, then exit without passing
 * the signal on. Under npm, the loss of the parent process therefore counts as SIGTERM.
 *
 * SIGHUP counts only for a command that writes to a terminal. Node undoes the effect of `nohup` on the signal, but not on the output.
 */
export function onStopSignal(
  listener: (signal: NodeJS.Signals) => void,
  stopsOnHangup: boolean = isatty(1) || isatty(2),
): () => void {
  const isRunByNpm = NPM_FOREGROUND_COMMAND.test(process.env['npm_lifecycle_script'] ?? '');
  const parentWatch = isRunByNpm ? setInterval(checkParent, PARENT_POLL_MS, process.ppid).unref() : undefined;
  function checkParent(originalParent: number): void {
    if (process.ppid !== originalParent) onSignal('SIGTERM');
  }
  function onSignal(signal: NodeJS.Signals): void {
    if (signal === 'SIGHUP' && !stopsOnHangup) return;
    // Ctrl-C also ends the shell, which must not count as a second signal.
    clearInterval(parentWatch);
    listener(signal);
  }
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  return () => {
    clearInterval(parentWatch);
    for (const signal of STOP_SIGNALS) process.off(signal, onSignal);
  };
}
