/** Writes keys to HyperCache. Every write replaces the whole key with an absolute expiry, so repeating it is safe. */
import {
  bulkOf,
  encodePayload,
  listOf,
  type RdbKey,
  type RdbModuleValue,
  textOf,
  type Words,
} from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { type Connection, counted, keyAt, type Place, type Unit } from '#libs/tools/client';
import type { StoreFields } from '../job/store-definitions.js';
import { type Collection, COUNT_COMMANDS, elementCount, isLarge, piecesOf } from './pieces.js';
import type { UnitSender } from './unit-sender.js';

/** How often a collection is written from its start if it turns out incomplete, as after a failover. */
const MAX_COLLECTION_ATTEMPTS = 3;
/** The reply to an XADD that an earlier attempt has executed. The final count finds entries that are missing instead. */
const REPEATED_ENTRY = 'ERR The ID specified in XADD is equal or smaller';

export class KeyWriter {
  /** The number of keys that the target has acknowledged. */
  written = 0;
  private readonly storesWithTtls: ReadonlySet<string>;

  constructor(
    private readonly target: Connection,
    stores: readonly StoreFields[],
    private readonly signal: AbortSignal,
    private readonly sender: UnitSender,
  ) {
    const withTtls = stores.filter((store) => store.default_ttl_ms !== 0 || store.ttl_prefixes.length > 0);
    this.storesWithTtls = new Set(withTtls.map(({ name }) => name));
  }

  async write(place: Place, keys: readonly RdbKey[]): Promise<void> {
    const small = keys.filter(({ value }) => !isLarge(value));
    const results = await this.sender.run(
      small.map((key) => this.unitOf(place, key)),
      place,
    );
    const errors = results.map(firstError);
    this.written += errors.filter((error) => error === undefined).length;
    for (const [i, error] of errors.entries()) if (error !== undefined) throw this.refusal(place, small[i].key, error);
    for (const key of keys) if (isLarge(key.value)) await this.writeLarge(place, key, key.value);
  }

  private unitOf({ store }: Place, { key, value, expiresAtMs }: RdbKey): Unit {
    const write: Words =
      value.type === 'string'
        ? ['SET', key, value.bytes, ...(expiresAtMs === 0 ? [] : ['PXAT', String(expiresAtMs)])]
        : ['RESTORE', key, String(expiresAtMs), encodePayload(value), 'REPLACE', 'ABSTTL'];
    return expiresAtMs === 0 && this.storesWithTtls.has(store) ? [write, ['PERSIST', key]] : [write];
  }

  private async writeLarge(place: Place, { key, expiresAtMs }: RdbKey, value: Collection): Promise<void> {
    try {
      for (let attempt = 1; !(await this.writePieces(place, key, value)); attempt++) {
        if (attempt < MAX_COLLECTION_ATTEMPTS) continue;
        const problem = `it lacks some of its ${counted(elementCount(value), 'element')}; the store may be full`;
        throw this.refusal(place, key, problem);
      }
      await this.run(place, key, [expiresAtMs === 0 ? ['PERSIST', key] : ['PEXPIREAT', key, String(expiresAtMs)]]);
      this.written++;
    } catch (error) {
      // Do not leave a part of the collection behind. If the target is unreachable, the next run replaces it.
      await this.target.reply(['DEL', key], place).catch(() => undefined);
      throw error;
    }
  }

  /** Returns whether the key has all elements afterwards. */
  private async writePieces(place: Place, key: Uint8Array, value: Collection): Promise<boolean> {
    await this.run(place, key, [['DEL', key]]);
    for (const unit of piecesOf(key, value)) {
      this.signal.throwIfAborted();
      await this.run(place, key, this.storesWithTtls.has(place.store) ? withPersist(key, unit) : unit);
    }
    if (value.type === 'module') return this.hasChunks(place, key, value);
    const count = Number((await this.run(place, key, [[COUNT_COMMANDS[value.type], key]]))[0]);
    const lasting =
      value.type === 'hash' ? value.expiries.filter((timeMs) => timeMs === 0).length : elementCount(value);
    return count >= lasting && count <= elementCount(value);
  }

  /** A module type has no command that counts what it has received, so its chunks are read back. */
  private async hasChunks(place: Place, key: Uint8Array, { format, strings }: RdbModuleValue): Promise<boolean> {
    for (let i = 0, cursor = '0'; i < strings.count; i++) {
      const reply = await this.target.reply([format.chunks!.read, key, cursor], place);
      if (reply instanceof RespError) return false;
      const [next, chunk] = listOf(reply);
      if (Buffer.compare(bulkOf(chunk), strings.at(i)) !== 0) return false;
      cursor = textOf(next);
    }
    return true;
  }

  private async run(place: Place, key: Uint8Array, unit: Unit): Promise<RespValue[]> {
    const [replies] = await this.sender.run([unit], place);
    const error = firstError(replies);
    if (error !== undefined) throw this.refusal(place, key, error);
    return replies;
  }

  private refusal(place: Place, key: Uint8Array, problem: string): Error {
    return this.target.failure(`cannot write ${keyAt(key, place)}: ${problem}`);
  }
}

/**
 * Removes the store's default TTL right after the first command that can create the key, so that the key cannot expire
 * between pieces. Every piece needs this, because a hash is deleted if all its fields so far have expired.
 */
function withPersist(key: Uint8Array, unit: Unit): Unit {
  const creating = unit.findIndex(([command]) => command !== 'DEL' && command !== 'LTRIM');
  return unit.toSpliced(creating + 1, 0, ['PERSIST', key]);
}

function firstError(replies: readonly RespValue[]): string | undefined {
  const isError = (reply: RespValue): reply is RespError =>
    reply instanceof RespError && !reply.message.startsWith(REPEATED_ENTRY);
  return replies.find(isError)?.message;
}
