/**
 * The commands of one MIGRATE. Other clients keep running, so a key is watched from its DUMP to its deletion: it is deleted
 * only if the target has its latest state.
 */
import type { Conversation, KeyMigration, MigrationOutcome, Procedure } from '#libs/commands';
import type { Task } from '#libs/foundation/kernel';
import { encodePayload, textOf, valueNeedingFormats, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { formatsOfServer } from './migration-formats.js';

/** How often a key is sent if it changes each time. */
const MAX_ATTEMPTS = 8;
const NO_SUCH_KEY = -2;
const NO_EXPIRY = -1;
const KEEPS_CHANGING = { error: 'TRYAGAIN a key kept changing during MIGRATE, and was not moved' };
const NO_FIELD_EXPIRY = {
  error:
    'ERR a hash has fields with an expiry, which the target cannot keep; it needs Redis 7.4 or Valkey 9, or run HPERSIST first',
};

type Failure = Exclude<MigrationOutcome, string>;

interface Dump {
  readonly payload: Uint8Array;
  /** 0 for a key without an expiry, as in RESTORE. */
  readonly ttlMs: number;
}

export class MigrationPlan {
  private isLoggedIn = false;
  /** Set if the target has refused the login or the database, which ends the command. */
  private refusal: Failure | undefined;
  /** The target's reply to INFO, once a value has needed it. */
  private targetInfo: RespValue | undefined;

  constructor(
    private readonly migration: KeyMigration,
    private readonly source: Conversation,
    private readonly target: Conversation,
  ) {}

  /** As in Redis, the other keys are sent after one has failed, and the first error is the reply. */
  *run(procedure: Procedure): Task<MigrationOutcome> {
    let result: MigrationOutcome = 'NOKEY';
    for (const key of this.migration.keys) {
      // Only between keys, so that none is left on both servers.
      procedure.check();
      const outcome = yield* this.migration.keepsKeys ? this.copy(key) : this.move(key);
      if (typeof result === 'string' && outcome !== 'NOKEY') result = outcome;
      if (this.refusal !== undefined) break;
    }
    return result;
  }

  private *copy(key: Uint8Array): Task<MigrationOutcome> {
    const replies = yield* this.source.send([['multi'], ['pttl', key], ['dump', key], ['exec']]);
    const dump = failureIn(replies) ?? dumpOf(replies.slice(3).flat());
    if (dump === undefined || 'error' in dump) return dump ?? 'NOKEY';
    return (yield* this.restore(key, dump, this.migration.replaces)) ?? 'OK';
  }

  private *move(key: Uint8Array): Task<MigrationOutcome> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const replies = yield* this.source.send([['unwatch'], ['watch', key], ['pttl', key], ['dump', key]]);
      const dump = failureIn(replies) ?? dumpOf(replies.slice(2));
      if (dump === undefined) return attempt === 0 ? 'NOKEY' : yield* this.withdraw(key, 'OK');
      const failure = 'error' in dump ? dump : yield* this.restore(key, dump, this.migration.replaces || attempt > 0);
      if (failure !== undefined) return attempt === 0 ? failure : yield* this.withdraw(key, failure);
      const deletion = yield* this.source.send([['multi'], ['del', key], ['exec']]);
      // After an error the key may have been deleted, so the target keeps its copy.
      if (deletion[2] !== null) return failureIn(deletion.flat()) ?? 'OK';
    }
    return yield* this.withdraw(key, KEEPS_CHANGING);
  }

  private *restore(key: Uint8Array, dump: Dump, replaces: boolean): Task<Failure | undefined> {
    if (!this.isLoggedIn) {
      const { login, database } = this.migration;
      const select = ['select', String(database)];
      this.refusal = yield* askTarget(this.target, login.length > 0 ? [['auth', ...login], select] : [select]);
      if (this.refusal !== undefined) return this.refusal;
      this.isLoggedIn = true;
    }
    const payload = yield* this.payloadForTarget(dump.payload);
    if ('error' in payload) return payload;
    return yield* askTarget(this.target, [
      ['restore', key, String(dump.ttlMs), payload, ...(replaces ? ['replace'] : [])],
    ]);
  }

  /** Servers differ in the encodings of field expiries and of some streams, and accept the wrong one without an error. */
  private *payloadForTarget(payload: Uint8Array): Task<Uint8Array | Failure> {
    const value = valueNeedingFormats(payload);
    if (value === undefined) return payload;
    const info = (this.targetInfo ??= (yield* this.target.send([['info', 'server']]))[0]);
    if (!(info instanceof Uint8Array)) {
      const reason = failureIn([info])?.error ?? 'its reply is not text';
      return { error: `ERR the encoding of a key depends on the target's version, but INFO failed there: ${reason}` };
    }
    const formats = formatsOfServer(textOf(info));
    if (formats === undefined) return payload;
    return value.type === 'hash' && formats.fieldExpiries === undefined
      ? NO_FIELD_EXPIRY
      : encodePayload(value, formats);
  }

  /** Removes the outdated copy that an earlier attempt has left at the target. */
  private *withdraw(key: Uint8Array, outcome: MigrationOutcome): Task<MigrationOutcome> {
    return (yield* askTarget(this.target, [['del', key]])) ?? outcome;
  }
}

function* askTarget(target: Conversation, commands: readonly Words[]): Task<Failure | undefined> {
  const replies = yield* target.send(commands);
  const failure = failureIn(replies);
  if (failure !== undefined) return { error: `ERR Target instance replied with error: ${failure.error}` };
  const isConfirmed = replies.every((reply, nth) => reply === 'OK' || commands[nth][0] === 'del');
  return isConfirmed ? undefined : { error: 'ERR Target instance did not reply with OK' };
}

function failureIn(replies: readonly RespValue[]): Failure | undefined {
  const error = replies.find((reply) => reply instanceof RespError);
  return error && { error: error.message };
}

/** Takes the replies of PTTL and DUMP. Returns undefined if the key does not exist. */
function dumpOf(replies: readonly RespValue[]): Dump | Failure | undefined {
  const [ttlMs, payload] = replies;
  if (!(payload instanceof Uint8Array) || typeof ttlMs !== 'number' || ttlMs === NO_SUCH_KEY) return failureIn(replies);
  return { payload, ttlMs: ttlMs === NO_EXPIRY ? 0 : Math.max(1, ttlMs) };
}
