/** Decoded values. They do not depend on the encoding that they were read from. */
import type { ByteStrings } from './byte-strings.js';
import type { Fetch } from './fetch-replies.js';
import type { Int64 } from './int64.js';

export type RdbValue =
  | { readonly type: 'string'; readonly bytes: Uint8Array }
  | { readonly type: 'list' | 'set'; readonly elements: ByteStrings }
  | { readonly type: 'zset'; readonly members: ByteStrings; readonly scores: number[] }
  | RdbHash
  | RdbStream
  | RdbModuleValue;

/** How the values of a module type are serialized and transferred. */
export interface ModuleFormat {
  /** The reply of TYPE. */
  readonly typeName: string;
  /** The name in a serialized value: nine letters, digits, `-` or `_`. */
  readonly name: string;
  /** The version of the serialization, below 1024. */
  readonly version: number;
  /** The other versions that can be read. Each function converts a string to `version`, or throws an `RdbError`. */
  readonly converters?: ReadonlyMap<number, (bytes: Uint8Array, limits: ConversionLimits) => Uint8Array>;
  /** Whether Redis reads the serialized values. */
  readonly isRedisFormat: boolean;
  /**
   * The commands that transfer a large value one string at a time. `read key cursor` returns the next cursor and a string,
   * or cursor 0 at the end. `write key number string` stores one; the first has the number 1. Without them, DUMP and
   * RESTORE transfer values of any size.
   */
  readonly chunks?: { readonly read: string; readonly write: string };
  /**
   * Reads a value with commands from a server that stores it in another form, under `typeName`. The result is undefined if the
   * key is gone, and a text if the value is not supported.
   */
  readonly fetch?: (key: Uint8Array) => Fetch<ByteStrings | string | undefined>;
  /**
   * For a value that is one string of text. `read key` returns it from a server whose DUMP has another version. `normalize`
   * makes the texts of equal values equal. `isEquivalent` also accepts what can differ after two servers have run the same
   * commands.
   */
  readonly text?: {
    readonly read: string;
    readonly normalize: (text: Uint8Array) => Uint8Array;
    readonly isEquivalent: (a: Uint8Array, b: Uint8Array) => boolean;
  };
}

export interface ConversionLimits {
  readonly maxStringBytes: number;
  readonly maxElements: number;
}

export interface RdbModuleValue {
  readonly type: 'module';
  readonly format: ModuleFormat;
  readonly strings: ByteStrings;
}

export interface RdbKey {
  readonly key: Uint8Array;
  /** In Unix milliseconds, or 0 for none. */
  readonly expiresAtMs: number;
  readonly value: RdbValue;
}

/** A key whose value has a type that this library does not read, is invalid, or exceeds a limit. */
export interface UnsupportedKey {
  readonly key: Uint8Array;
  readonly problem: string;
}

export interface RdbHash {
  readonly type: 'hash';
  readonly fields: ByteStrings;
  readonly values: ByteStrings;
  /** Each field's expiry in Unix milliseconds, or 0. */
  readonly expiries: number[];
}

export interface RdbId {
  readonly ms: Int64;
  readonly sequence: Int64;
}

export interface RdbStream {
  readonly type: 'stream';
  /** In the order of their ids. */
  readonly entries: RdbEntry[];
  /** The fields and values of all entries, alternating. */
  readonly strings: ByteStrings;
  readonly lastId: RdbId;
  readonly maxDeletedId: RdbId;
  readonly entriesAdded: Int64;
  /** True before Redis 7.0, which records neither `maxDeletedId` nor `entriesAdded`. They then have default values. */
  readonly lacksCounters?: boolean;
  readonly groups: RdbGroup[];
  /** Undefined if the stream has the default settings and has never had an idempotent producer. */
  producers?: RdbProducers | undefined;
}

/** What a stream remembers for XADD IDMP. */
export interface RdbProducers {
  readonly durationSeconds: number;
  /** The limit on the messages of one producer. */
  readonly maxMessages: number;
  readonly added: Int64;
  readonly duplicates: Int64;
  /** The messages of each producer are in the order in which they were added. Names are Latin-1 text. */
  readonly messages: readonly RdbMessage[];
}

export interface RdbMessage {
  readonly producer: string;
  readonly name: string;
  readonly id: RdbId;
}

/** An entry's fields and values are the stream's strings from `start` up to, but not including, `end`. */
export interface RdbEntry {
  readonly id: RdbId;
  readonly start: number;
  readonly end: number;
}

/** Names are Latin-1 text, one character per byte. */
export interface RdbGroup {
  readonly name: string;
  readonly lastId: RdbId;
  /** Undefined if it is unknown. */
  readonly entriesRead: Int64 | undefined;
  readonly consumers: RdbConsumer[];
  /** In the order of their ids. Each belongs to one of the consumers; see also released-entries.ts. */
  readonly pending: RdbPending[];
}

export interface RdbConsumer {
  readonly name: string;
  readonly seenAtMs: number;
  /** Undefined if the consumer has never received an entry. */
  activeAtMs: number | undefined;
}

export interface RdbPending {
  readonly id: RdbId;
  readonly consumer: string;
  readonly deliveredAtMs: number;
  readonly deliveries: Int64;
}
