import type { Words } from '#libs/protocol/rdb';
import { decodeReply, encodeCommand, type RespValue } from '#libs/protocol/resp';
import { type LocalTraces, UNTRACED_STEP } from '../../tracing/local-traces.js';
import type { ExecuteOptions } from './internal-client.js';

interface CommandExecutor {
  execute(command: Uint8Array, options: ExecuteOptions, onReply: (reply: Uint8Array) => void): void;
}

interface NestedCommand {
  readonly options: ExecuteOptions;
  readonly words: Words;
  readonly onValue: (value: RespValue) => void;
}

/** Runs the commands that other commands issue. They start at the end of the turn, when the scanner is free. */
export class NestedCommands {
  private commands: NestedCommand[] = [];

  constructor(
    private readonly localTraces: LocalTraces,
    private readonly onAdded: () => void,
  ) {}

  /** The command and `onValue` run in the trace of the current command. */
  add(
    store: string,
    words: Words,
    onValue: (value: RespValue) => void,
    session?: Partial<Pick<ExecuteOptions, 'storeId' | 'database' | 'consistency' | 'isObserver' | 'client'>>,
  ): void {
    const { localTraces } = this;
    const options = { store, database: 0, ...session, ...(localTraces.current?.nextCommand() ?? UNTRACED_STEP) };
    this.commands.push({ options, words, onValue: localTraces.keep(onValue) });
    this.onAdded();
  }

  run(executor: CommandExecutor): void {
    const { commands } = this;
    if (commands.length === 0) return;
    this.commands = [];
    for (const { options, words, onValue } of commands)
      executor.execute(encodeCommand(words), options, (bytes) => onValue(decodeReply(bytes)));
  }
}
