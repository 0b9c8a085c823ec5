/** What an export cannot carry over as it is. Each omission ends the export, unless a flag has decided it. */
import {
  type FieldExpiryFormat,
  hasFieldExpiries,
  type ListpackFormat,
  needsMatchingFormat,
  type RdbKey,
} from '#libs/protocol/rdb';
import { type Connection, counted, keyAt, type Place, ToolError } from '#libs/tools/client';
import { listStores, placesOf, sizesOf } from '#libs/tools/keys';

export const JSON_TYPE = 'ReJSON-RL';

export interface OmissionFlags {
  readonly streamFormat?: ListpackFormat;
  readonly fieldExpiries?: FieldExpiryFormat | 'none';
  readonly skipUnsupported?: boolean;
  readonly skipJson?: boolean;
}

/** Throws if a store other than `default` has keys, or may have some that the user cannot count. */
export async function checkOnlyDefaultStore(connection: Connection): Promise<void> {
  const names: string[] = [];
  for (const store of await listStores(connection)) {
    if (store.name === 'default') continue;
    const sizes = await sizesOf(connection, placesOf(store)).catch(() => undefined);
    if (sizes?.length !== 0) names.push(store.name);
  }
  if (names.length === 0) return;
  const advice = 'export each with --store <name>, and pass --store default to leave them out here';
  throw connection.failure(`an export holds one store, but there are others with keys: ${names.join(', ')}; ${advice}`);
}

/** Sorts out the keys of a file. It reports all missing flags together, so that the export is repeated only once. */
export class Omissions {
  /** The number of keys of each type that Redis stores in another format. */
  private readonly foreign = new Map<string, number>();
  private documents = 0;
  private expiringHashes = 0;
  private idempotentStreams = 0;
  /** The first stream whose encoding depends on the server. */
  private stream: string | undefined;

  constructor(private readonly flags: OmissionFlags) {}

  /** Returns the key as the file gets it, or undefined if it is left out. */
  admit(key: RdbKey, place: Place): RdbKey | undefined {
    const { flags, foreign } = this;
    const { value } = key;
    if (value.type === 'module') {
      const { typeName, isRedisFormat } = value.format;
      if (!isRedisFormat) return void foreign.set(typeName, (foreign.get(typeName) ?? 0) + 1);
      if (typeName === JSON_TYPE) this.documents++;
      if (typeName === JSON_TYPE && flags.skipJson === true) return undefined;
    } else if (value.type === 'stream') {
      if (value.producers !== undefined) this.idempotentStreams++;
      if (flags.streamFormat === undefined && needsMatchingFormat(value)) this.stream ??= keyAt(key.key, place);
    } else if (value.type === 'hash' && hasFieldExpiries(value)) {
      this.expiringHashes++;
      if (flags.fieldExpiries === 'none') return { ...key, value: { ...value, expiries: value.expiries.map(() => 0) } };
    }
    return key;
  }

  /** Throws unless the flags cover all keys so far. */
  check(): void {
    const { flags, stream } = this;
    const problems: string[] = [];
    if (this.expiringHashes > 0 && flags.fieldExpiries === undefined) {
      const choices = 'redis for Redis 7.4 and later, valkey for Valkey 9 and later, or none to drop the expiries';
      problems.push(`fields of ${this.hashesText} expire; pass --field-expiries ${choices}`);
    }
    if (stream !== undefined) {
      const choices = '8.8 for Redis 8.8, Valkey 9.1 and later, or 7.0 for earlier servers';
      problems.push(`a server aborts if it reads the ${stream} in the wrong format; pass --stream-format ${choices}`);
    }
    for (const keys of flags.skipUnsupported === true ? [] : this.foreignTexts)
      problems.push(`no other server can load ${keys}; --skip-unsupported leaves such keys out`);
    if (problems.length > 0) throw new ToolError(problems.join('. Also, '));
  }

  /** The warnings for a file that was written. */
  *warnings(): Generator<string> {
    for (const keys of this.foreignTexts) yield `Left out ${keys}, which Redis stores in another format.`;
    if (this.expiringHashes > 0 && this.flags.fieldExpiries === 'none')
      yield `The fields of ${this.hashesText} will not expire.`;
    if (this.idempotentStreams > 0)
      yield `The file lacks the idempotent producers and XCFGSET settings of ${counted(this.idempotentStreams, 'stream')}. MIGRATE keeps them.`;
    if (this.documents === 0) return;
    const keys = counted(this.documents, 'JSON key');
    yield this.flags.skipJson === true
      ? `Left out ${keys}.`
      : `The file has ${keys}. A server without a JSON module aborts when it loads the file; for such a server, export with --skip-json.`;
  }

  private get hashesText(): string {
    return counted(this.expiringHashes, 'hash', 'hashes');
  }

  private get foreignTexts(): string[] {
    return [...this.foreign].map(([type, keys]) => `${counted(keys, 'key')} of the type ${type}`);
  }
}
