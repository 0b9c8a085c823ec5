/** A connection that outlasts failovers: it reconnects, and repeats commands that failed with a transient error. */
import type { Duplex } from 'node:stream';
import type { SecureContext } from 'node:tls';
import { type Fetch, FetchError, isTransient, textOf, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { ToolError } from './tool-error.js';
import { Backoff } from './backoff.js';
import { keyAt, type Place } from './messages.js';
import { type Command, ConnectionLost, Pipeline } from './pipeline.js';
import { releaseProblem } from './server-release.js';
import type { SilenceOptions } from './silence-watch.js';

const FIRST_PLACE: Place = { store: 'default', database: 0 };

/** Uses Redis's form where it suffices. */
export function selectOf({ store, database }: Place): string[] {
  if (store === 'default') return ['SELECT', String(database)];
  return database === 0 ? ['SELECT', store] : ['SELECT', store, String(database)];
}

export interface Server {
  /** The address, for messages. */
  readonly name: string;
  readonly connect: () => Promise<Duplex>;
  /** Returns advice if the server speaks TLS and the connections do not. */
  readonly tlsProblem?: () => Promise<string | undefined>;
  /** Whether it must run a supported release. The source of an import and the target of an export can be any server. */
  readonly checksRelease?: boolean;
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  readonly secureContext?: SecureContext | undefined;
}

export interface ConnectionOptions extends SilenceOptions {
  /** How long to repeat commands while none of them succeeds. */
  readonly retryMs: number;
  /** The level for HyperCache's CONSISTENCY command. */
  readonly consistency?: string;
  /** Keeps reads from counting as a use of the keys, where the server supports it. */
  readonly isNoTouch?: boolean;
  /** The connection's name in CLIENT LIST, if the user may set one. */
  readonly clientName?: string;
  /** Ends the retries. */
  readonly signal?: AbortSignal;
}

/** Commands that are repeated together, so executing all of them twice must have the same effect as once. */
export type Unit = readonly Words[];

export class Connection {
  private pipeline: Pipeline | undefined;
  private selected = FIRST_PLACE;
  /** True until the first reply or the first check. */
  private mayNeedTls = true;

  private constructor(
    readonly server: Server,
    private readonly options: ConnectionOptions,
  ) {}

  /** The first attempt to connect is not repeated, so that a wrong address fails at once. */
  static async open(server: Server, options: ConnectionOptions): Promise<Connection> {
    const connection = new Connection(server, options);
    try {
      await connection.connect();
    } catch (error) {
      connection.close();
      if (error instanceof ConnectionLost) await connection.checkTls();
      throw error instanceof ConnectionLost ? connection.failure(error.message) : error;
    }
    return connection;
  }

  /** Runs a task on a connection of its own, and closes that afterwards. */
  static async use<Result>(
    server: Server,
    options: ConnectionOptions,
    task: (connection: Connection) => Promise<Result>,
  ): Promise<Result> {
    const connection = await Connection.open(server, options);
    return task(connection).finally(() => connection.close());
  }

  /** Returns the replies of each unit. After the retry time, they can still contain transient errors. */
  async run(units: readonly Unit[], place = FIRST_PLACE): Promise<RespValue[][]> {
    const results = new Array<RespValue[]>(units.length);
    let open = units.map((_, index) => index);
    const backoff = new Backoff(this.options);
    while (open.length > 0) {
      const replies = await this.attempt(
        open.flatMap((index) => units[index]),
        place,
      );
      if (!(replies instanceof ConnectionLost)) {
        let at = 0;
        for (const index of open) results[index] = replies.slice(at, (at += units[index].length));
        const failed = open.filter((index) => results[index].some(isTransient));
        if (failed.length === 0) break;
        if (failed.length < open.length) backoff.noteProgress();
        open = failed;
      }
      if (await backoff.wait()) continue;
      if (replies instanceof ConnectionLost) throw this.failure(replies.message);
      break;
    }
    return results;
  }

  /** Returns an error reply instead of throwing it. */
  async reply(words: Words, place?: Place): Promise<RespValue> {
    return (await this.replies([words], place))[0];
  }

  /** As {@link run}, with each command as a unit of its own. */
  async replies(commands: readonly Words[], place?: Place): Promise<RespValue[]> {
    const units = commands.map((words) => [words]);
    return (await this.run(units, place)).map(([reply]) => reply);
  }

  /** Throws on an error reply. `purpose` names the command in the message. */
  async call(words: Words, place?: Place, purpose = words.slice(0, 2).join(' ')): Promise<RespValue> {
    const reply = await this.reply(words, place);
    if (reply instanceof RespError) throw this.failure(`${purpose}: ${reply.message}`);
    return reply;
  }

  async fetch<Result>(steps: Fetch<Result>, place: Place): Promise<Result> {
    try {
      let step = steps.next();
      while (step.done !== true) step = steps.next(await this.replies(step.value, place));
      return step.value;
    } catch (error) {
      if (!(error instanceof FetchError)) throw error;
      throw this.failure(`cannot read ${error.key ? keyAt(error.key, place) : 'the keys'}: ${error.message}`);
    }
  }

  failure(problem: string): ToolError {
    return new ToolError(`${this.server.name}: ${problem}`);
  }

  close(): void {
    this.pipeline?.close();
    this.pipeline = undefined;
  }

  /** Sends the commands once. After a lost connection, the next call opens a new one. */
  async attempt(commands: readonly Command[], place: Place): Promise<RespValue[] | ConnectionLost> {
    try {
      const pipeline = this.pipeline ?? (await this.connect());
      if (place.store !== this.selected.store || place.database !== this.selected.database) {
        // SELECT is not pipelined: if it failed, the commands would reach the previous store.
        await this.prepare(pipeline, selectOf(place));
        this.selected = place;
      }
      const replies = await pipeline.send(commands);
      this.mayNeedTls = false;
      return replies;
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      this.close();
      await this.checkTls();
      return error;
    }
  }

  /** Throws if the server speaks TLS, because no retry can succeed then. */
  private async checkTls(): Promise<void> {
    const problem = this.mayNeedTls ? await this.server.tlsProblem?.() : undefined;
    this.mayNeedTls = false;
    if (problem !== undefined) throw this.failure(problem);
  }

  private async connect(): Promise<Pipeline> {
    const { user, password } = this.server;
    const { consistency, isNoTouch, clientName } = this.options;
    const socket = await this.server.connect().catch((error: NodeJS.ErrnoException) => {
      throw new ConnectionLost(error.message || error.code);
    });
    const pipeline = (this.pipeline = new Pipeline(socket, this.options));
    this.selected = FIRST_PLACE;
    if (password !== undefined) await this.prepare(pipeline, ['AUTH', ...(user === undefined ? [] : [user]), password]);
    if (this.server.checksRelease === true) await this.checkRelease(pipeline);
    if (isNoTouch === true) await pipeline.send([['CLIENT', 'NO-TOUCH', 'ON']]);
    if (clientName !== undefined) await pipeline.send([['CLIENT', 'SETNAME', clientName]]);
    if (consistency !== undefined) await this.prepare(pipeline, ['CONSISTENCY', consistency]);
    return pipeline;
  }

  /** A user who may not run INFO passes. An old server then refuses the commands that it lacks. */
  private async checkRelease(pipeline: Pipeline): Promise<void> {
    const [info] = await pipeline.send([['INFO', 'server']]);
    const version = info instanceof RespError ? undefined : /^hypercache_version:(\S+)/m.exec(textOf(info))?.[1];
    const problem = version === undefined ? undefined : releaseProblem(version);
    if (problem === undefined) return;
    this.close();
    throw this.failure(problem);
  }

  private async prepare(pipeline: Pipeline, words: readonly string[]): Promise<void> {
    const [reply] = await pipeline.send([words]);
    if (reply instanceof RespError && isTransient(reply)) throw new ConnectionLost(reply.message);
    const shown = words[0] === 'AUTH' ? 'AUTH' : words.join(' ');
    if (reply instanceof RespError) throw this.failure(`${shown}: ${reply.message}`);
  }
}
