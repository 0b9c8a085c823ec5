/**
 * Applies batches of commands to HyperCache exactly once, although connections break and outcomes can be unknown.
 *
 * Each batch is one transaction that also gives a *marker* key a new value. After a failure, the marker shows whether the batch
 * was applied. The marker is watched before a batch is sent, so of two attempts that are both still on their way, only
 * one can commit. One transaction per batch also spares a cluster a two-phase commit for each transaction of the source.
 *
 * A command that fails undoes its batch, so the marker never passes it, even if nobody receives the reply.
 */
import { randomUUID } from 'node:crypto';
import { errorText } from '#libs/foundation/kernel';
import { isTransient, LAPSED, listOf, textOf, wordsOf } from '#libs/protocol/rdb';
import { encodeCommand, RespError, type RespValue } from '#libs/protocol/resp';
import { failedItemOf } from '#libs/protocol/wire';
import {
  Backoff,
  type Connection,
  ConnectionLost,
  counted,
  keyAt,
  keyText,
  type Place,
  selectOf,
  ToolError,
} from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';

export { MARKER_PREFIX } from './import-traces.js';

/** The first marker has this value if another one was written before it. */
export const UNWRITTEN = 'unwritten';

export interface Write {
  readonly place: Place;
  /** One command in RESP. */
  readonly bytes: Uint8Array;
}

/** The writes of one command or transaction of the source. */
export type WriteUnit = readonly Write[];

/** The target's contents no longer correspond to a known position of the source. */
export class PositionLost extends ToolError {}

/** Another import writes to the same keys, so this one must not touch them any more. */
export class TakenOver extends ToolError {}

interface Transaction {
  /** From MULTI to the commands that watch the marker again. */
  readonly commands: readonly Uint8Array[];
  /** An item for each command between MULTI and EXEC. It is undefined for those that the writer adds. */
  readonly sent: readonly (Write | undefined)[];
  /** The marker's new value. */
  readonly value: string;
}

/** `refused` means that the transaction was not applied. After `failed`, only the marker can tell. */
type Outcome =
  | { readonly kind: 'applied' }
  | { readonly kind: 'refused'; readonly reason: ToolError }
  | { readonly kind: 'failed'; readonly problem: string };

const [MULTI, EXEC, UNWATCH] = ['MULTI', 'EXEC', 'UNWATCH'].map((name) => encodeCommand([name]));
/** Its reply is ignored. If the user may not send it, a batch commits with its errors. */
const ABORT_ON_ERROR = encodeCommand(['CLIENT', 'CAPA', 'ABORT-ON-ERROR']);

const UNKNOWN_COMMAND_ADVICE =
  '--skip-unsupported leaves out the commands of unsupported types; an import of an RDB file, or of the server without --follow, replays no commands';

export class BatchWriter {
  /** Whether a unit that exceeds the target's limits is applied in parts. */
  dividesUnits = false;
  private readonly run = randomUUID();
  private valueCount = 0;
  /** The value that the last applied batch gave the marker. */
  private confirmed = '';
  /** The marker's value, if the connection watches it. Null if the marker is missing. */
  private watched: string | null | undefined;
  private readonly watch: readonly Uint8Array[];

  constructor(
    private readonly target: Connection,
    private readonly job: Job,
    readonly marker: string,
    private readonly place: Place,
  ) {
    this.watch = [encodeCommand(['WATCH', marker]), encodeCommand(['GET', marker])];
  }

  /** Writes the marker. Call it only if none of its keys is left, because it hides a loss of the former value. */
  async mark(): Promise<void> {
    this.watched = undefined;
    this.confirmed = this.newValue();
    const commands = [['UNWATCH'], ['SET', this.marker, this.confirmed]];
    const [[, reply]] = await this.target.run([commands], this.place);
    if (reply instanceof RespError) throw this.target.failure(`cannot write the key ${this.marker}: ${reply.message}`);
  }

  /** Takes the marker over from an earlier run. The next batch fails if the marker no longer has this value. */
  adopt(value: string): void {
    this.confirmed = value;
  }

  /** Must be called after the connection was used for anything else, because it may have been replaced meanwhile. */
  forgetWatch(): void {
    this.watched = undefined;
  }

  /**
   * If a unit is refused, those before it are applied. An empty batch only checks the marker. The marker has the note
   * only while the target has exactly the writes up to the end of this batch.
   */
  async write(units: readonly WriteUnit[], note = ''): Promise<void> {
    const refusal = await this.commit(units.flat(), note);
    if (refusal === undefined) return;
    if (units.length > 1) {
      // A smaller transaction may fit the target's limits.
      await this.write(units.slice(0, units.length >> 1));
      return this.write(units.slice(units.length >> 1), note);
    }
    const [unit = []] = units;
    if (this.dividesUnits && unit.length > 1 && refusal.message.includes('transactions.max_')) {
      await this.write([unit.slice(0, unit.length >> 1)]);
      return this.write([unit.slice(unit.length >> 1)], note);
    }
    // The empty transaction rules out that an earlier attempt still commits.
    if (unit.length !== 1 || (await this.commit([])) !== undefined) throw refusal;
    await this.writeAlone(unit[0]);
    if (note !== '') await this.write([], note);
  }

  /** Sends a command outside a transaction, and only once. */
  async writeAlone(write: Write): Promise<void> {
    this.watched = undefined;
    const replies = await this.target.attempt([write.bytes], write.place);
    const reply = replies instanceof ConnectionLost ? replies : replies[0];
    if (reply instanceof ConnectionLost || (reply instanceof RespError && isTransient(reply))) {
      throw new PositionLost(`${this.target.server.name}: the outcome of ${describe(write)} is unknown`);
    }
    if (reply instanceof RespError) throw this.refusal(write, reply.message);
  }

  /** Returns the reason if the target has refused the transaction as a whole. */
  private async commit(writes: readonly Write[], note = ''): Promise<ToolError | undefined> {
    const transaction = this.transactionOf(writes, `${this.newValue()} ${note}`.trimEnd());
    const backoff = new Backoff(this.job);
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.attempt(transaction);
      if (outcome.kind === 'refused') return outcome.reason;
      if (outcome.kind === 'applied') return void (this.confirmed = transaction.value);
      // A new connection has no state of the failed attempt, and may reach another gateway.
      this.target.close();
      this.watched = undefined;
      const { message } = this.target.failure(outcome.problem);
      if (attempt === 1) this.job.reporter.warn(`${message}. Retrying; no command will be applied twice.`);
      if (!(await backoff.wait())) throw new ToolError(message);
    }
  }

  private async attempt({ commands, sent, value }: Transaction): Promise<Outcome> {
    const problem =
      this.watched === undefined
        ? this.readMarker(await this.send([ABORT_ON_ERROR, UNWATCH, ...this.watch]))
        : undefined;
    if (problem !== undefined) return { kind: 'failed', problem };
    if (this.watched === value) return { kind: 'applied' };
    this.checkMarker();
    const replies = await this.send(commands);
    if (replies instanceof ConnectionLost) return { kind: 'failed', problem: replies.message };
    if (isError(replies[0])) {
      // The commands have run outside a transaction.
      const { message } = this.target.failure(`MULTI: ${replies[0].message}`);
      throw isTransient(replies[0]) ? new PositionLost(message) : new ToolError(message);
    }
    const result = replies[sent.length + 1];
    if (result === null || (isError(result) && result.message === errorText('WATCH_LOST')))
      return { kind: 'failed', problem: `the watch of the key ${this.marker} has ended` };
    const results = isError(result) ? replies.slice(1, sent.length + 2) : listOf(result);
    const error = results.find(isError);
    if (isError(result) && isTransient(error!)) return { kind: 'failed', problem: error!.message };
    this.readMarker(replies);
    if (error === undefined) return { kind: 'applied' };
    const writes = sent.filter((write) => write !== undefined);
    const failed = failedItemOf(error.message);
    const write = failed ? writes.filter(usesStore)[failed.ordinal - 1] : sent[results.indexOf(error)];
    const reason = this.refusal(write ?? writes, failed?.error ?? error.message);
    if (isError(result)) return { kind: 'refused', reason };
    throw reason;
  }

  private transactionOf(writes: readonly Write[], value: string): Transaction {
    const commands = [MULTI];
    const sent: (Write | undefined)[] = [];
    let { database } = this.place;
    const add = ({ place, bytes }: Write, original?: Write): void => {
      if (place.database !== database) {
        ({ database } = place);
        commands.push(encodeCommand(selectOf(place)));
        sent.push(undefined);
      }
      commands.push(bytes);
      sent.push(original);
    };
    for (const write of writes) add(write, write);
    add({ place: this.place, bytes: encodeCommand(['SET', this.marker, value]) });
    commands.push(EXEC, ...this.watch);
    return { commands, sent, value };
  }

  private send(commands: readonly Uint8Array[]): Promise<RespValue[] | ConnectionLost> {
    return this.target.attempt(commands, this.place);
  }

  /** Takes the marker from replies that end with those to WATCH and GET. Returns the problem if they have failed. */
  private readMarker(replies: readonly RespValue[] | ConnectionLost): string | undefined {
    this.watched = undefined;
    if (replies instanceof ConnectionLost) return replies.message;
    const error = replies.slice(-this.watch.length).find(isError);
    if (error === undefined) return void (this.watched = replies.at(-1) === null ? null : textOf(replies.at(-1)));
    if (isTransient(error)) return error.message;
    throw this.target.failure(`cannot watch the key ${this.marker}: ${error.message}`);
  }

  private checkMarker(): void {
    const { watched, target } = this;
    if (watched === this.confirmed) return;
    // Clients may use the target by now, so a new snapshot needs the operator's consent.
    if (watched === LAPSED)
      throw new ToolError(
        `${target.server.name} has restored the held expiries, because the import was silent for a minute`,
      );
    if (typeof watched === 'string' && watched !== UNWRITTEN && !watched.startsWith(this.run)) {
      throw new TakenOver(`${target.server.name}: another import has taken over`);
    }
    throw new PositionLost(`${target.server.name} has lost imported writes`);
  }

  private newValue(): string {
    return `${this.run} ${++this.valueCount}`;
  }

  private refusal(refused: Write | WriteUnit, message: string): ToolError {
    const what = 'bytes' in refused ? describe(refused) : `a transaction of ${counted(refused.length, 'command')}`;
    const advice = message.startsWith('ERR unknown command') ? `; ${UNKNOWN_COMMAND_ADVICE}` : '';
    return this.target.failure(`cannot apply ${what}: ${message.trimEnd()}${advice}`);
  }
}

/** Returns the note in a marker's value. */
export function noteOf(value: string): string {
  return value.split(' ').slice(2).join(' ');
}

function isError(reply: RespValue): reply is RespError {
  return reply instanceof RespError;
}

/** The gateway publishes by itself, so the ordinal of a failed command does not count publications. */
function usesStore(write: Write): boolean {
  return !/^S?PUBLISH$/i.test(textOf(wordsOf(write)[0]));
}

/** The commands whose key is their third word. */
const KEY_IS_THIRD: ReadonlySet<string> = new Set(['XGROUP', 'BITOP', 'MSETEX', 'LMPOP', 'ZMPOP', 'BLESS']);

export function describe(write: Write): string {
  const words = wordsOf(write);
  const name = keyText(words[0]).slice(1, -1).toUpperCase();
  const isScript = name.startsWith('EVAL');
  if (name === 'SWAPDB' || (isScript && (words.length < 4 || textOf(words[2]) === '0'))) return name;
  const key = words[isScript ? 3 : KEY_IS_THIRD.has(name) ? 2 : 1];
  return key === undefined ? name : `${name} to the ${keyAt(key, write.place)}`;
}
