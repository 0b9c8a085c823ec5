import type { Command, GatewayCommand } from '../table/command.js';

/** EVAL, EVALSHA, FCALL or one of their read-only forms. The gateway runs such a command as a transaction. */
export interface ScriptCallCommand extends GatewayCommand {
  /** What argument 1 is. */
  readonly callsBy: 'source' | 'sha' | 'function';
  readonly isReadOnly: boolean;
}

export function isScriptCall(command: Command): command is ScriptCallCommand {
  return 'callsBy' in command;
}
