/**
 * A bucket of S3 or a compatible service. Only this file imports the AWS SDK, which takes its credentials, region and endpoint
 * from the usual variables and files. Each request has a bounded body in memory, so any of them can be repeated.
 */
import { createHash, randomUUID } from 'node:crypto';
import { addAbortSignal, type Readable } from 'node:stream';
import { type CompletedPart, type GetObjectCommandInput, type PutObjectCommandInput, S3 } from '@aws-sdk/client-s3';
import { Backoff, ToolError } from '#libs/tools/client';
import { type BucketOptions, type ObjectStore, Refusal, UnconfirmedUpload } from './object-store.js';
import { partBytesFor, partsOf } from './upload-parts.js';

const CONNECT_TIMEOUT_MS = 10_000;
const SILENCE_TIMEOUT_MS = 60_000;
/** An interrupted command waits this long for the abort of its upload. */
const ABORT_TIMEOUT_MS = 10_000;
/** An upload that began this long ago is taken for that of a killed command. */
const ABANDONED_AFTER_MS = 24 * 3_600_000;
/** The metadata that identifies the upload from which an object came. */
const UPLOAD_TOKEN = 'upload';
const RANGE_BYTES = 4 * 1024 * 1024;
/** 409 is the reply to a conditional write while another one is in progress. */
const TRANSIENT_STATUSES = new Set([408, 409, 429, 500, 502, 503, 504]);
const TRANSIENT_NAMES = new Set([
  'RequestTimeout',
  'RequestTimeTooSkewed',
  'TimeoutError',
  'InternalError',
  'SlowDown',
  'BadDigest',
]);
/** A listing would fail in the same way. */
const LOGIN_FAILURES = new Set(['SignatureDoesNotMatch', 'InvalidAccessKeyId', 'RequestTimeTooSkewed']);
const NETWORK_CODE = /^E(CONN\w+|PIPE|TIMEDOUT|\w+UNREACH|AI_AGAIN|NOTFOUND|RR_STREAM_PREMATURE_CLOSE)$/;

export interface FoundObject {
  readonly key: string;
  readonly bytes: number;
  readonly etag: string | undefined;
}

type Failure = NodeJS.ErrnoException & { readonly $metadata?: { readonly httpStatusCode?: number } };
type Abortable = { readonly abortSignal: AbortSignal };

export class Bucket {
  private readonly client = newClient(process.env);
  /** False once the service has answered a conditional write with 501. */
  private takesConditions = true;

  constructor(
    private readonly name: string,
    private readonly options: BucketOptions,
  ) {}

  under(path: string): ObjectStore {
    const keyOf = (name: string): string => [path.replace(/\/+$/, ''), name].filter(Boolean).join('/');
    const url = `s3://${this.name}/${keyOf('')}`;
    const endpoint = endpointOf(process.env);
    return {
      name: url,
      address: URL.canParse(endpoint) ? `${url}@${new URL(endpoint).host}` : url,
      list: (folder) => this.list(keyOf(folder) && `${keyOf(folder)}/`),
      read: (name) => this.read(keyOf(name)),
      create: (name, bytes) => this.create(keyOf(name), bytes),
      remove: (name) => this.remove(keyOf(name)),
      // `create` sends one request, which leaves nothing behind.
      abortUnfinished: () => Promise.resolve(),
    };
  }

  /** Returns undefined unless the key is that of an object with contents. Some services report a folder as an empty object. */
  async find(key: string): Promise<FoundObject | undefined> {
    if (key === '' || key.endsWith('/')) return undefined;
    // A user whose rights begin below the key gets 403. If that is not the reason, the next request reports it.
    const head = await this.request('read', key, (how) =>
      this.client.headObject(this.at(key), how).catch(onStatus([403, 404], undefined)),
    );
    return head?.ContentLength ? { key, bytes: head.ContentLength, etag: head.ETag } : undefined;
  }

  /** Fails if the object has been replaced since it was found. */
  async *download({ key, bytes, etag }: FoundObject): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes; at += RANGE_BYTES) {
      const range = { ...this.at(key), IfMatch: etag, Range: `bytes=${at}-${Math.min(bytes, at + RANGE_BYTES) - 1}` };
      yield await this.request('read', key, (how) => this.bodyOf(range, how));
    }
  }

  /** Replaces the object once all chunks have arrived, and returns its size. A failure aborts the upload. */
  async upload(key: string, chunks: AsyncIterable<Uint8Array>, partBytes = partBytesFor(0)): Promise<number> {
    const { client } = this;
    const token = randomUUID();
    await this.abortAbandoned(key);
    const { UploadId } = await this.request('write', key, (how) =>
      client.createMultipartUpload({ ...this.newObject(key), Metadata: { [UPLOAD_TOKEN]: token } }, how),
    );
    const upload = { ...this.at(key), UploadId };
    const parts: CompletedPart[] = [];
    let bytes = 0;
    try {
      for await (const body of partsOf(chunks, partBytes)) {
        const part = { ...upload, ...checked(body), PartNumber: parts.length + 1 };
        const { ETag } = await this.request('write', key, (how) => client.uploadPart(part, how));
        parts.push({ ETag, PartNumber: part.PartNumber });
        bytes += body.length;
      }
      await this.request('write', key, (how) =>
        client.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: parts } }, how),
      ).catch((error: Error) => this.confirmUpload(key, token, error));
      return bytes;
    } catch (error) {
      await this.abort(key, UploadId);
      throw error;
    }
  }

  /** If the reply to the last step was lost, the repeated request fails with NoSuchUpload although the object exists. */
  private async confirmUpload(key: string, token: string, error: Error): Promise<void> {
    if (error instanceof Refusal) throw error;
    const head = await this.request('read', key, (how) => this.client.headObject(this.at(key), how)).catch(
      () => undefined,
    );
    // The service may still be assembling the parts.
    if (head?.Metadata?.[UPLOAD_TOKEN] !== token) throw new UnconfirmedUpload(error.message);
  }

  private async abortAbandoned(key: string): Promise<void> {
    // The right to list uploads is optional.
    const listed = await this.client
      .listMultipartUploads({ Bucket: this.name, Prefix: key }, { abortSignal: this.options.signal })
      .catch(() => undefined);
    for (const { Key, UploadId, Initiated } of listed?.Uploads ?? []) {
      if (Key === key && Date.now() - Number(Initiated) > ABANDONED_AFTER_MS) await this.abort(key, UploadId);
    }
  }

  /** A failure is ignored, because it would hide the reason for the abort. */
  private async abort(key: string, id: string | undefined): Promise<void> {
    const abortSignal = AbortSignal.timeout(ABORT_TIMEOUT_MS);
    await this.client.abortMultipartUpload({ ...this.at(key), UploadId: id }, { abortSignal }).catch(() => undefined);
  }

  private async list(prefix: string): Promise<string[]> {
    const names: string[] = [];
    let token: string | undefined;
    do {
      const query = { Bucket: this.name, Prefix: prefix, Delimiter: '/', ContinuationToken: token };
      const page = await this.request('list', prefix, (how) => this.client.listObjectsV2(query, how));
      for (const { Key = '' } of page.Contents ?? []) names.push(Key.slice(prefix.length));
      for (const { Prefix = '' } of page.CommonPrefixes ?? []) names.push(Prefix.slice(prefix.length, -1));
      token = page.IsTruncated === true ? page.NextContinuationToken : undefined;
    } while (token !== undefined);
    return names.filter(Boolean);
  }

  private read(key: string): Promise<Buffer | undefined> {
    return this.request('read', key, (how) => this.bodyOf(this.at(key), how).catch(this.ifMissing(key, how)));
  }

  private create(key: string, bytes: Uint8Array): Promise<boolean> {
    const object = { ...this.newObject(key), ...checked(bytes) };
    return this.request('write', key, async (how) => {
      if (this.takesConditions) {
        const isCreated = await this.client
          .putObject({ ...object, IfNoneMatch: '*' }, how)
          .then(() => true, onStatus([412], false))
          .catch(onStatus([501], undefined));
        if (isCreated !== undefined) return isCreated;
      }
      await this.client.putObject(object, how);
      this.takesConditions = false;
      return true;
    });
  }

  private async remove(key: string): Promise<void> {
    await this.request('delete', key, (how) =>
      this.client.deleteObject(this.at(key), how).catch(this.ifMissing(key, how)),
    );
  }

  /** Ignores the failure if the key is missing. Some services answer 403 for such a key, so a listing decides. */
  private ifMissing(key: string, how: Abortable): (error: Failure) => Promise<undefined> {
    return async (error) => {
      const status = error.$metadata?.httpStatusCode;
      if (status === 404) return undefined;
      if (status !== 403 || LOGIN_FAILURES.has(error.name)) throw error;
      const page = await this.client
        .listObjectsV2({ Bucket: this.name, Prefix: key, MaxKeys: 1 }, how)
        .catch(onStatus([403], undefined));
      if (page === undefined || page.Contents?.at(0)?.Key === key) throw error;
      return undefined;
    };
  }

  /** The client's timeouts end with the response's header. */
  private async bodyOf(input: GetObjectCommandInput, how: Abortable): Promise<Buffer> {
    const body = addAbortSignal(how.abortSignal, (await this.client.getObject(input, how)).Body as Readable);
    const onSilence = (): void =>
      void body.destroy(Object.assign(new Error('the reply has stalled'), { code: 'ETIMEDOUT' }));
    const timer = setTimeout(onSilence, SILENCE_TIMEOUT_MS);
    const chunks: Buffer[] = [];
    try {
      for await (const chunk of body) {
        chunks.push(chunk as Buffer);
        timer.refresh();
      }
    } finally {
      clearTimeout(timer);
    }
    return Buffer.concat(chunks);
  }

  private at(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.name, Key: key };
  }

  private newObject(key: string): PutObjectCommandInput {
    const { encryption } = this.options;
    return { ...this.at(key), ServerSideEncryption: encryption?.method, SSEKMSKeyId: encryption?.keyId };
  }

  /** Only the name and the message of a failure are kept, because its other fields can hold the signed request. */
  private async request<Result>(verb: string, key: string, send: (how: Abortable) => Promise<Result>): Promise<Result> {
    const { signal } = this.options;
    const backoff = new Backoff(this.options);
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await send({ abortSignal: signal });
      } catch (error) {
        signal.throwIfAborted();
        const { name, message, code = '', $metadata } = error as Failure;
        const isTransient =
          TRANSIENT_STATUSES.has($metadata?.httpStatusCode ?? 0) ||
          TRANSIENT_NAMES.has(name) ||
          NETWORK_CODE.test(code);
        if (isTransient && (await backoff.wait())) continue;
        const isRefused = isFirst && !isTransient && ($metadata?.httpStatusCode ?? 0) >= 400;
        throw new (isRefused ? Refusal : ToolError)(
          `cannot ${verb} s3://${this.name}/${key}: ${code || name}: ${message}`,
        );
      }
    }
  }
}

function endpointOf(env: NodeJS.ProcessEnv): string {
  return env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'] || '';
}

function newClient(env: NodeJS.ProcessEnv): S3 {
  // The SDK is bundled, so its notice about future versions and Node 20 does not concern the user.
  env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
  const hasEndpoint = endpointOf(env) !== '';
  // Without any of these, the SDK reads the region from the profile.
  const region = env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || (hasEndpoint ? 'us-east-1' : undefined);
  return new S3({
    ...(region === undefined ? {} : { region }),
    forcePathStyle: hasEndpoint && env['AWS_S3_FORCE_PATH_STYLE'] !== 'false',
    followRegionRedirects: true,
    // Not all compatible services accept the SDK's newer checksums. All accept Content-MD5.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    // `request` repeats instead, which also covers a body that breaks off.
    maxAttempts: 1,
    requestHandler: { connectionTimeout: CONNECT_TIMEOUT_MS, socketTimeout: SILENCE_TIMEOUT_MS },
  });
}

function checked(body: Uint8Array): { Body: Uint8Array; ContentMD5: string } {
  return { Body: body, ContentMD5: createHash('md5').update(body).digest('base64') };
}

function onStatus<Value>(statuses: readonly number[], value: Value): (error: Failure) => Value {
  return (error) => {
    if (!statuses.includes(error.$metadata?.httpStatusCode ?? 0)) throw error;
    return value;
  };
}
