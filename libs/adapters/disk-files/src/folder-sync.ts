import { closeSync, fsyncSync, openSync } from 'node:fs';

/** Windows refuses to sync a folder. There, the file system decides when a changed name becomes durable. */
export const canSyncFolders = (): boolean => process.platform !== 'win32';

/** Makes the names in a folder durable, for code that does not use the disk port. It blocks the thread. */
export function syncFolder(folder: string): void {
  if (!canSyncFolders()) return;
  const descriptor = openSync(folder, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
