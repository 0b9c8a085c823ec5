/**
 * A client of a simulated gateway. It sends pipelines, matches replies to commands in order, and records the results.
 * When its connection breaks, the outcome of every unanswered command is unknown.
 */
import { ALL_COMMANDS, CommandTable, isScriptCall, multi } from '#libs/commands';
import { concatBytes } from '#libs/foundation/kernel';
import type { Level } from '#libs/testing/linearizability';
import { decodeReply, replyLength } from '#libs/protocol/resp';
import { type ClientCommand, type CommandResult, encode, interpret, NO_ANSWER } from './client-command.js';
import type { EventQueue } from './event-queue.js';
import type { History } from './history.js';

export interface ClientConnection {
  send(bytes: Uint8Array): void;
  breakOff(): void;
}

const TABLE = new CommandTable(ALL_COMMANDS);
/** Even with one key, these may share the commit of their neighbours in a pipeline. */
const ATOMIC_COMMANDS = new Set(['MSET', 'MGET', 'DEL']);

/** The moment from which a command's deadline counts. */
interface Start {
  readonly atMs: number;
  /** Time that the gateway had spent in pauses until then. */
  readonly pausedMs: number;
  readonly extensions: number;
  readonly flowId: number;
}

interface Unanswered {
  readonly command: ClientCommand;
  readonly firstId: number;
  readonly invokeMs: number;
  /**
   * True for a write behind an unanswered read, and for any command behind an atomic one.
   * The gateway may start it, and all later commands, only after the earlier ones.
   */
  readonly mayWait: boolean;
  readonly start: Start;
  readonly tableVersion: number;
  readonly switches: number | undefined;
  readonly onResult: ((result: CommandResult) => void) | undefined;
}

export interface ClientSetting {
  readonly queue: EventQueue;
  readonly history: History;
  /** The consistency level of the client's reads and writes. */
  readonly level: Level;
  /** Every command must get its reply within this time, excluding pauses of the gateway. */
  readonly replyWithinMs: number;
  /** The time that an atomic command has in addition, because it runs as a transaction. 0 while such commands are split. */
  commitWithinMs?(): number;
  /** A command may take `maxMs` longer if its gateway has extended a deadline for a failover meanwhile. */
  readonly failovers?: { readonly maxMs: number; extensions(): number };
  /** The id of the connection's flow, or 0 before its first operation. It changes when deferred operations are sent with a new deadline. */
  flowId?(): number;
  /** The total time so far in which the gateway was paused or could extend its deadlines. */
  gatewayPausedMs(): number;
  /** Returns the gateway's table version, or 0 while it has no table. */
  tableVersion(): number;
  /** The changes of prefixes that the gateway knows of. After one, it starts a connection's commands only when the earlier ones have ended. */
  switches?(): number;
  onFinding(text: string): void;
  onClosed(): void;
}

export class SimClient {
  replies = 0;
  private connection: ClientConnection | undefined;
  private received = new Uint8Array(0);
  private readonly unanswered: Unanswered[] = [];
  private gathered: ClientCommand[] | undefined;
  private unansweredReads = 0;
  /** Whether an atomic command has been sent since the connection last had all replies. The gateway remembers its keys that long. */
  private isBehindCommit = false;
  /** When a write that may have waited last had all earlier replies. */
  private restart: Start | undefined;

  constructor(
    /** The number of the connection in the history. */
    readonly id: number,
    private readonly setting: ClientSetting,
  ) {}

  /** The caller creates the connection to the gateway, and directs its events to this client. */
  attach(connection: ClientConnection): void {
    this.connection = connection;
  }

  get pending(): number {
    return this.unanswered.length;
  }

  get isOpen(): boolean {
    return this.connection !== undefined;
  }

  /** Sends a pipeline in one chunk. `onResult` is called for each of its commands, in order. */
  send(commands: readonly ClientCommand[], onResult?: (result: CommandResult) => void): void {
    const { history, queue } = this.setting;
    const start = this.now();
    const tableVersion = this.setting.tableVersion();
    const switches = this.setting.switches?.();
    for (const command of commands) {
      const firstId = history.takeId();
      for (let i = 1; i < command.steps.length; i++) history.takeId();
      this.isBehindCommit &&= this.unanswered.length > 0;
      const mayWait = this.isBehindCommit || (mayWrite(command) && this.unansweredReads > 0);
      this.isBehindCommit ||= this.commitMs(command) > 0;
      if (isRead(command)) {
        this.unansweredReads++;
        history.reads++;
      }
      this.unanswered.push({
        command,
        firstId,
        invokeMs: queue.nowMs,
        mayWait,
        start,
        tableVersion,
        switches,
        onResult,
      });
    }
    if (this.gathered === undefined) this.connection?.send(concatBytes(commands.map(encode)));
    else this.gathered.push(...commands);
  }

  /** Sends all pipelines of `run` in one chunk. */
  together(run: () => void): void {
    const gathered: ClientCommand[] = (this.gathered = []);
    run();
    this.gathered = undefined;
    this.connection?.send(concatBytes(gathered.map(encode)));
  }

  close(): void {
    this.connection?.breakOff();
    this.onClosed();
  }

  onBytes(bytes: Uint8Array): void {
    this.received = concatBytes([this.received, bytes]) as Uint8Array<ArrayBuffer>;
    for (;;) {
      const length = replyLength(this.received, 0, this.received.length);
      if (length === 0) return;
      if (length < 0) return this.giveUp(`connection ${this.id}: malformed reply`);
      const reply = decodeReply(this.received, 0, length);
      this.received = this.received.slice(length);
      const answered = this.unanswered.shift();
      if (answered === undefined) return this.giveUp(`connection ${this.id}: a reply without a command`);
      this.replies++;
      if (isRead(answered.command)) this.unansweredReads--;
      const result = interpret(answered.command, reply);
      if (result.finding !== undefined) this.setting.onFinding(`connection ${this.id}: ${result.finding}`);
      this.checkDuration(answered);
      const spansSwitch = answered.switches !== this.setting.switches?.();
      if (spansSwitch || this.unanswered.at(0)?.mayWait === true) this.restart = this.now();
      this.record(answered, result, this.setting.queue.nowMs);
    }
  }

  onClosed(): void {
    if (this.connection === undefined) return;
    this.connection = undefined;
    this.abandon();
    this.setting.onClosed();
  }

  /** Called at the end of the run. Commands without a reply remain unanswered. */
  abandon(): void {
    for (const unanswered of this.unanswered.splice(0)) this.record(unanswered, NO_ANSWER, Infinity);
  }

  private now(): Start {
    const { queue, failovers } = this.setting;
    const [pausedMs, flowId] = [this.setting.gatewayPausedMs(), this.setting.flowId?.() ?? 0];
    return { atMs: queue.nowMs, pausedMs, extensions: failovers?.extensions() ?? 0, flowId };
  }

  private checkDuration({ start, command }: Unanswered): void {
    const { restart } = this;
    const { atMs, pausedMs, extensions, flowId } = restart !== undefined && restart.atMs > start.atMs ? restart : start;
    const { queue, replyWithinMs, failovers } = this.setting;
    const extraMs = failovers !== undefined && failovers.extensions() > extensions ? failovers.maxMs : 0;
    const tookMs = queue.nowMs - atMs - (this.setting.gatewayPausedMs() - pausedMs);
    const deadlines = flowId !== 0 && this.setting.flowId?.() !== flowId ? 2 : 1;
    if (tookMs <= deadlines * replyWithinMs + extraMs + this.commitMs(command) || command.isBlocking === true) return;
    this.setting.onFinding(
      `connection ${this.id}: ${command.words.join(' ')} was answered after ${tookMs.toFixed(0)} ms`,
    );
  }

  private commitMs({ words }: ClientCommand): number {
    return ATOMIC_COMMANDS.has(words[0]) ? (this.setting.commitWithinMs?.() ?? 0) : 0;
  }

  private record(unanswered: Unanswered, result: CommandResult, returnMs: number): void {
    const { command, firstId, invokeMs, tableVersion, onResult } = unanswered;
    const { outcome, answers } = result;
    command.steps.forEach(({ key, action }, i) => {
      this.setting.history.operations.push({
        id: firstId + i,
        connection: this.id,
        key,
        action,
        invokeMs,
        returnMs: outcome === 'ok' ? returnMs : Infinity,
        outcome,
        answer: outcome === 'ok' ? answers[i] : null,
        level: this.setting.level,
        tableVersion,
      });
    });
    onResult?.(result);
  }

  private giveUp(finding: string): void {
    this.setting.onFinding(finding);
    this.close();
  }
}

function isRead({ words }: ClientCommand): boolean {
  return TABLE.byName(words[0].toLowerCase())?.flags.includes('readonly') === true;
}

function mayWrite({ words }: ClientCommand): boolean {
  const row = TABLE.byName(words[0].toLowerCase());
  return row !== undefined && (row === multi || isScriptCall(row) || row.flags.includes('write'));
}
