/** Writes and restores backups and archives. See docs/internals/backup.md. */
export { releaseLosses } from './archive/loss.js';
export { runArchiver } from './archive/run-archiver.js';
export type { Schedule } from './archive/schedule.js';
export { type BackupKeys, decodeBackup } from './file/backup-file.js';
export { runBackup, saveBackup } from './file/run-backup.js';
export type { BucketOptions, Encryption } from './objects/object-store.js';
export { isBucketUrl, openObjects } from './objects/open-objects.js';
export { type RestoreOptions, runRestore } from './restore/run-restore.js';
