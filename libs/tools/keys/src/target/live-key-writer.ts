/**
 * Writes keys into a store that clients are using. Each key appears in one step, whole and with its expiry, and that step
 * also decides whether the key exists. A large collection is therefore assembled under a temporary name, and then renamed.
 */
import type { RdbKey } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { Connection, Place, Unit } from '#libs/tools/client';
import type { StoreFields } from '../job/store-definitions.js';
import { KeyWriter, MAX_COLLECTION_ATTEMPTS, wholeWrite } from './key-writer.js';
import type { Collection } from './pieces.js';
import { TemporaryNames } from './temporary-names.js';
import type { UnitSender } from './unit-sender.js';

/** A temporary key expires this long after its last piece, so that a killed restore leaves nothing behind. */
const TEMPORARY_TTL_MS = 10 * 60_000;
/** A separate PERSIST could remove the expiry of a key that a client has written. */
const WRITE_AND_PERSIST = `local reply = redis.pcall(ARGV[1], KEYS[1], unpack(ARGV, 2))
if reply and not reply.err then redis.call('PERSIST', KEYS[1]) end
return reply`;

export interface LiveOptions {
  /** Whether a key that exists is replaced. */
  readonly replaces: boolean;
  /** Only counts the keys. */
  readonly isDryRun: boolean;
}

export class LiveKeyWriter extends KeyWriter {
  /** The number of keys that the target had, whether they were kept or replaced. */
  existing = 0;
  private readonly names: TemporaryNames;

  constructor(
    target: Connection,
    stores: readonly StoreFields[],
    signal: AbortSignal,
    sender: UnitSender,
    private readonly options: LiveOptions,
  ) {
    super(target, stores, signal, sender);
    this.names = new TemporaryNames(stores);
  }

  /** Asking first saves sending the values of the keys that stay. Each write checks again. */
  override async write(place: Place, keys: readonly RdbKey[]): Promise<void> {
    const missing = await this.missingOf(place, keys);
    const wanted = this.options.replaces ? keys : missing;
    this.existing += keys.length - missing.length;
    if (this.options.isDryRun) this.written += wanted.length;
    else await super.write(place, wanted);
  }

  protected override unitOf(place: Place, key: RdbKey): Unit {
    const write = wholeWrite(key, this.options.replaces);
    return [
      this.needsPersist(place, key) ? ['EVAL', WRITE_AND_PERSIST, '1', key.key, ...write.toSpliced(1, 1)] : write,
    ];
  }

  protected override count(replies: readonly RespValue[]): string | undefined {
    const [reply] = replies;
    if (reply === null || (reply instanceof RespError && reply.code === 'BUSYKEY')) return void this.existing++;
    return super.count(replies);
  }

  protected override async writeLarge(place: Place, entry: RdbKey, value: Collection): Promise<void> {
    const { key, expiresAtMs } = entry;
    const { replaces } = this.options;
    const name = this.names.beside(place.store, key);
    const keep = ['PEXPIRE', name, String(TEMPORARY_TTL_MS)];
    try {
      for (let attempt = 1; ; attempt++) {
        await this.assemble(place, { key, name, keep, expiresAtMs }, value);
        const reply = await this.target.reply([replaces ? 'RENAME' : 'RENAMENX', name, key], place);
        if (!(reply instanceof RespError)) return void (reply === 0 ? this.existing++ : this.written++);
        // The temporary key has expired or was evicted, or an earlier attempt has renamed it and lost its reply.
        const isGone = reply.message === 'ERR no such key';
        if (isGone && expiresAtMs !== 0 && expiresAtMs <= Date.now()) return;
        if (!isGone || attempt === MAX_COLLECTION_ATTEMPTS) throw this.refusal(place, key, reply.message);
      }
    } finally {
      await this.target.reply(['DEL', name], place).catch(() => undefined);
    }
  }

  private async missingOf(place: Place, keys: readonly RdbKey[]): Promise<RdbKey[]> {
    const replies = await this.target.replies(
      keys.map(({ key }) => ['EXISTS', key]),
      place,
    );
    return keys.filter(({ key }, i) => {
      const reply = replies[i];
      if (reply instanceof RespError) throw this.refusal(place, key, reply.message);
      return reply === 0;
    });
  }
}
