/**
 * Preloaded with `--import` into a child process that has an IPC channel. The channel closes when the parent dies, even by SIGKILL,
 * and the child then stops as it would on SIGTERM. This file is shipped unbundled, so it imports only Node built-ins.
 */
import { isMainThread } from 'node:worker_threads';

function stop(): void {
  // A real SIGTERM would skip the handlers on Windows, so it is sent only when there are none.
  if (!process.emit('SIGTERM', 'SIGTERM')) process.kill(process.pid, 'SIGTERM');
}

if (isMainThread && process.send !== undefined) {
  if (process.connected) {
    process.once('disconnect', stop);
    process.channel?.unref();
  } else {
    stop();
  }
}
