// A cluster survives the crash of a service, so a test may pass in spite of one. A reported crash fails the spec file.
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { crashes } from '../../scripts/lib/test-faults.mjs';

/** What a service logs before it exits on an exception, and what the launcher prints for a service that has crashed. */
const CRASH_LINE =
  /(uncaughtException|unhandledRejection): ending at once|^\S+ ended \((?!SIGKILL|SIGTERM|exit code 0).*processes run|^\S+ crashed while stopping/;
const CRASH_SIGNALS = ['SIGABRT', 'SIGBUS', 'SIGFPE', 'SIGILL', 'SIGSEGV', 'SIGTRAP'];

export function reportCrash(description: string): void {
  crashes.push(new Error(`a server crashed: ${description}`));
}

export function checkForCrash(logLine: string): void {
  if (CRASH_LINE.test(logLine)) reportCrash(logLine);
}

/** Watches a service or a launcher, also while it starts or stops. */
export function watchForCrashes(child: ChildProcess): void {
  if (child.stdout !== null) {
    createInterface({ input: child.stdout }).on('line', checkForCrash);
  }
  child.once(
    'exit',
    (_, signal) => CRASH_SIGNALS.includes(signal!) && reportCrash(`${child.spawnargs.join(' ')} (${signal})`),
  );
}
