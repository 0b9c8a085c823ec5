import { ToolError } from '#libs/tools/client';
import type { Bucket } from './bucket.js';
import { FolderObjects } from './folder-objects.js';
import type { BucketOptions, ObjectStore } from './object-store.js';

export const isBucketUrl = (text: string): boolean => /^s3:\/\//i.test(text);

/** Loads the S3 client. An error does not repeat the address, which may contain credentials. */
export async function openBucket(url: string, options: BucketOptions): Promise<{ bucket: Bucket; path: string }> {
  const match = /^s3:\/\/([\w.-]+)(?:\/([^?]*))?$/i.exec(url);
  if (match === null)
    throw new ToolError('use s3://bucket/path; credentials and the endpoint belong in the AWS_* variables');
  const loaded = await import('./bucket.js');
  return { bucket: new loaded.Bucket(match[1], options), path: match[2] ?? '' };
}

export async function openObjects(location: string, options: BucketOptions): Promise<ObjectStore> {
  // Any other address is refused, because a local folder of that name would be lost with the site.
  if (!/^[a-z][a-z\d]+:\//i.test(location)) return new FolderObjects(location);
  const { bucket, path } = await openBucket(location, options);
  return bucket.under(path);
}
