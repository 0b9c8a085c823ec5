import { decodeReply, encodeCommand, type RespValue } from '#libs/protocol/resp';
import type { ExecuteOptions } from './direct-client.js';

interface CommandExecutor {
  execute(command: Uint8Array, options: ExecuteOptions, onReply: (reply: Uint8Array) => void): void;
}

interface NestedCommand {
  readonly store: string;
  readonly words: readonly string[];
  readonly onValue: (value: RespValue) => void;
}

/** What commands run for themselves: begun at the end of the turn, since the scanner is in use until then. */
export class NestedCommands {
  private commands: NestedCommand[] = [];

  constructor(private readonly onAdded: () => void) {}

  add(store: string, words: readonly string[], onValue: (value: RespValue) => void): void {
    this.commands.push({ store, words, onValue });
    this.onAdded();
  }

  run(executor: CommandExecutor): void {
    const { commands } = this;
    if (commands.length === 0) return;
    this.commands = [];
    for (const { store, words, onValue } of commands) {
      executor.execute(encodeCommand(words), { store, database: 0 }, (bytes) => onValue(decodeReply(bytes)));
    }
  }
}
