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
export const MAX_COLLECTION_ATTEMPTS = 3;
/** The reply to an XADD that an earlier attempt has executed. The final count finds entries that are missing instead. */
const REPEATED_ENTRY = 'ERR The ID specified in XADD is equal or smaller';

/** How a large collection is put together from its pieces. */
interface Assembly extends Pick<RdbKey, 'key' | 'expiresAtMs'> {
  /** The key that receives the pieces. */
  readonly name: Uint8Array;
  /** The command that keeps that key from expiring between pieces. */
  readonly keep: Words | undefined;
}

export class KeyWriter {
  /** The number of keys that the target has acknowledged. */
  written = 0;
  private readonly storesWithTtls: ReadonlySet<string>;

  constructor(
    protected readonly target: Connection,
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
    const errors = results.map((replies) => this.count(replies));
    for (const [i, error] of errors.entries()) if (error !== undefined) throw this.refusal(place, small[i].key, error);
    for (const key of keys) if (isLarge(key.value)) await this.writeLarge(place, key, key.value);
  }

  protected unitOf(place: Place, key: RdbKey): Unit {
    const write = wholeWrite(key, true);
    return this.needsPersist(place, key) ? [write, ['PERSIST', key.key]] : [write];
  }

  /** Whether the store would give the key an expiry that it does not have. */
  protected needsPersist({ store }: Place, { expiresAtMs }: RdbKey): boolean {
    return expiresAtMs === 0 && this.storesWithTtls.has(store);
  }

  /** Counts the key of a unit, or returns its error. */
  protected count(replies: readonly RespValue[]): string | undefined {
    const error = firstError(replies);
    if (error === undefined) this.written++;
    return error;
  }

  protected async writeLarge(place: Place, { key, expiresAtMs }: RdbKey, value: Collection): Promise<void> {
    const keep = this.storesWithTtls.has(place.store) ? ['PERSIST', key] : undefined;
    try {
      await this.assemble(place, { key, name: key, keep, expiresAtMs }, value);
      this.written++;
    } catch (error) {
      // Do not leave a part of the collection behind. If the target is unreachable, the next run replaces it.
      await this.target.reply(['DEL', key], place).catch(() => undefined);
      throw error;
    }
  }

  protected async assemble(place: Place, assembly: Assembly, value: Collection): Promise<void> {
    const { key, name, expiresAtMs } = assembly;
    for (let attempt = 1; !(await this.writePieces(place, assembly, value)); attempt++) {
      if (attempt < MAX_COLLECTION_ATTEMPTS) continue;
      const problem = `it lacks some of its ${counted(elementCount(value), 'element')}; the store may be full`;
      throw this.refusal(place, key, problem);
    }
    await this.run(place, key, [expiresAtMs === 0 ? ['PERSIST', name] : ['PEXPIREAT', name, String(expiresAtMs)]]);
  }

  /** Returns whether the collection has all elements afterwards. */
  private async writePieces(place: Place, { key, name, keep }: Assembly, value: Collection): Promise<boolean> {
    await this.run(place, key, [['DEL', name]]);
    for (const unit of piecesOf(name, value)) {
      this.signal.throwIfAborted();
      await this.run(place, key, keep === undefined ? unit : withKeep(keep, unit));
    }
    if (value.type === 'module') return this.hasChunks(place, name, value);
    const count = Number((await this.run(place, key, [[COUNT_COMMANDS[value.type], name]]))[0]);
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

  protected refusal(place: Place, key: Uint8Array, problem: string): Error {
    return this.target.failure(`cannot write ${keyAt(key, place)}: ${problem}`);
  }
}

/** The command that writes a key in one step. */
export function wholeWrite({ key, value, expiresAtMs }: RdbKey, replaces: boolean): Words {
  if (value.type !== 'string')
    return ['RESTORE', key, String(expiresAtMs), encodePayload(value), ...(replaces ? ['REPLACE'] : []), 'ABSTTL'];
  const expiry = expiresAtMs === 0 ? [] : ['PXAT', String(expiresAtMs)];
  return ['SET', key, value.bytes, ...expiry, ...(replaces ? [] : ['NX'])];
}

/**
 * Replaces the store's default TTL right after the first command that can create the key, so that the key cannot expire
 * between pieces. Every piece needs this, because a hash is deleted if all its fields so far have expired.
 */
function withKeep(keep: Words, unit: Unit): Unit {
  const creating = unit.findIndex(([command]) => command !== 'DEL' && command !== 'LTRIM');
  return unit.toSpliced(creating + 1, 0, keep);
}

function firstError(replies: readonly RespValue[]): string | undefined {
  const isError = (reply: RespValue): reply is RespError =>
    reply instanceof RespError && !reply.message.startsWith(REPEATED_ENTRY);
  return replies.find(isError)?.message;
}
