/** What the argument of `restore` names: a single backup in a file, on standard input or in a bucket, or an archive. */
import { type FileHandle, open, stat } from 'node:fs/promises';
import { StreamReader } from '#libs/tools/client';
import { type Job, spoolStandardInput, STANDARD_STREAM } from '#libs/tools/keys';
import { decompressed, isCompressed } from '../objects/compression.js';
import type { ObjectStore } from '../objects/object-store.js';
import { isBucketUrl, openBucket, openObjects } from '../objects/open-objects.js';
import { type BackupRecord, decodeBackup } from './backup-file.js';

export interface BackupInput {
  readonly name: string;
  /** In a bucket, other objects can have the backup's name as their folder. */
  readonly folder?: ObjectStore;
  /** Reads the backup from its start. */
  records(): AsyncIterable<BackupRecord>;
  close(): Promise<void> | void;
}

export async function openInput(path: string, job: Job): Promise<BackupInput | ObjectStore> {
  if (path === STANDARD_STREAM) return fileInput('standard input', await spoolStandardInput(job.signal));
  if (isBucketUrl(path)) return bucketInput(path, job);
  // `open` reports a missing file.
  const isFolder = (await stat(path).catch(() => undefined))?.isDirectory() === true;
  return isFolder ? openObjects(path, job) : fileInput(path, await open(path));
}

async function bucketInput(url: string, job: Job): Promise<BackupInput | ObjectStore> {
  const { bucket, path } = await openBucket(url, job);
  const object = await bucket.find(path);
  if (object === undefined) return bucket.under(path);
  return {
    name: url,
    folder: bucket.under(path),
    records: () => recordsOf(url, new StreamReader(bucket.download(object)), object.bytes),
    close: () => undefined,
  };
}

async function fileInput(name: string, file: FileHandle): Promise<BackupInput> {
  const { size } = await file.stat();
  return { name, records: () => recordsOf(name, StreamReader.ofFile(file), size), close: () => file.close() };
}

/** A backup can be copied between a bucket and a file, so its first bytes say whether it is compressed. */
async function* recordsOf(name: string, input: StreamReader, size: number): AsyncGenerator<BackupRecord> {
  const first = (await input.some(Infinity)) ?? Buffer.alloc(0);
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let chunk: Buffer | undefined = first; chunk !== undefined; chunk = await input.some(Infinity)) yield chunk;
  }
  if (isCompressed(first)) yield* decodeBackup(name, new StreamReader(decompressed(name, chunks())));
  else yield* decodeBackup(name, new StreamReader(chunks()), size);
}
