import type { Words } from '#libs/protocol/rdb';
import { decodeReply, encodeCommand, type RespValue } from '#libs/protocol/resp';
import type { ExecuteOptions } from './internal-client.js';

interface CommandExecutor {
  execute(command: Uint8Array, options: ExecuteOptions, onReply: (reply: Uint8Array) => void): void;
}

interface NestedCommand {
  readonly store: string;
  readonly database: number;
  readonly consistency: ExecuteOptions['consistency'];
  readonly words: Words;
  readonly onValue: (value: RespValue) => void;
}

/** Runs the commands that other commands issue. They start at the end of the turn, when the scanner is free. */
export class NestedCommands {
  private commands: NestedCommand[] = [];

  constructor(private readonly onAdded: () => void) {}

  add(
    store: string,
    words: Words,
    onValue: (value: RespValue) => void,
    database = 0,
    consistency?: ExecuteOptions['consistency'],
  ): void {
    this.commands.push({ store, database, consistency, words, onValue });
    this.onAdded();
  }

  run(executor: CommandExecutor): void {
    const { commands } = this;
    if (commands.length === 0) return;
    this.commands = [];
    for (const { store, database, consistency, words, onValue } of commands) {
      executor.execute(encodeCommand(words), { store, database, consistency, isNested: true }, (bytes) =>
        onValue(decodeReply(bytes)),
      );
    }
  }
}
