import type fs from 'node:fs';

/** The node:fs functions that this adapter uses. Tests replace them to inject disk failures. */
export type FileSystemCalls = Pick<
  typeof fs,
  | 'open'
  | 'close'
  | 'read'
  | 'write'
  | 'writeSync'
  | 'fsync'
  | 'ftruncate'
  | 'fstat'
  | 'rename'
  | 'unlink'
  | 'mkdir'
  | 'readdir'
>;
