/** Writes and restores backups and archives. See docs/internals/backup.md. */
export { releaseLosses } from './archive/loss.js';
export { runArchiver } from './archive/run-archiver.js';
export type { Schedule } from './archive/schedule.js';
export { runBackup } from './file/run-backup.js';
export type { Encryption } from './objects/object-store.js';
export { isBucketUrl, openObjects } from './objects/open-objects.js';
export { type RestoreOptions, runRestore } from './restore/run-restore.js';
