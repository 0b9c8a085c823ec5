import { ToolError } from '#libs/tools/client';

/** The service has refused the only attempt of a request, so the request has had no effect. */
export class Refusal extends ToolError {}

/** An upload has failed at its last step, and may have been completed. */
export class UnconfirmedUpload extends ToolError {}

/** Immutable objects in a folder, or under a path of a bucket. Slashes separate the folders in a name. */
export interface ObjectStore {
  /** The folder or the address, for messages. */
  readonly name: string;
  /** Distinguishes this place from the cluster's other archives. */
  readonly address: string;
  /** Returns the names of the objects and folders directly in a folder, in any order. The top folder is ''. */
  list(folder: string): Promise<string[]>;
  /** Returns undefined if the object does not exist. */
  read(name: string): Promise<Buffer | undefined>;
  /** Writes an object durably and atomically. Returns false, and changes nothing, if the name is taken. */
  create(name: string, bytes: Uint8Array): Promise<boolean>;
  /** The object need not exist. */
  remove(name: string): Promise<void>;
  /** Frees what killed writers have left in a folder, of the objects for whose names `isAbandoned` is true. */
  abortUnfinished(folder: string, isAbandoned: (name: string) => boolean): Promise<void>;
}

export interface Encryption {
  readonly method: 'AES256' | 'aws:kms';
  readonly keyId: string | undefined;
}

export interface BucketOptions {
  /** How long to repeat a request while the service is unavailable. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
  readonly encryption?: Encryption | undefined;
}
