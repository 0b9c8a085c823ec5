import type { Command, GatewayCommand, Permissions, Request } from '#libs/commands';

/** The commands besides HELP subcommands that report a gateway's state, and that a script may call. */
const ANSWERED = /^(?:info|lastsave|(?:command|pubsub)(?:\|.*)?|cluster\|(?:info|keyslot|myid|nodes|shards|slots))$/;

export function isAnsweredByGateway(command: Command): command is GatewayCommand {
  return ANSWERED.test(command.name) || command.name.endsWith('|help');
}

/** The state of the script's connection that a reply depends on. */
export interface ScriptSelection {
  readonly version: 2 | 3;
  readonly database: number;
  readonly usesNamedStore: boolean;
  readonly permissions: Permissions | undefined;
}

/** Lets scripts call a gateway in the same process. A standalone server shares one with its storage node. */
export class GatewayAnswers {
  /** Returns the RESP reply, which is valid until the next call. Undefined until the gateway has been constructed. */
  answer: ((command: GatewayCommand, request: Request, selection: ScriptSelection) => Uint8Array) | undefined;
}
