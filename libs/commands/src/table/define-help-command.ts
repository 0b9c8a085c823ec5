import { defineGatewayCommand } from './define-command.js';

type GatewayDefinition = Parameters<typeof defineGatewayCommand>[0];

interface HelpOptions extends Pick<GatewayDefinition, 'id' | 'group' | 'since' | 'categories'> {
  /** The name of the container command, in lower case. */
  readonly container: string;
}

/** Defines `<container> HELP`, which replies with `lines` between Redis's standard header and footer. */
export function defineHelpCommand({ container, ...options }: HelpOptions, lines: readonly string[]) {
  return defineGatewayCommand({
    ...options,
    name: `${container}|help`,
    arity: 2,
    flags: ['loading', 'stale'],
    summary: 'Returns a text about the subcommands.',
    complexity: 'O(1)',
    run: ({ reply }) => {
      reply.arrayHeader(lines.length + 3);
      reply.simple(`${container.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`);
      for (const line of lines) reply.simple(line);
      reply.simple('HELP');
      reply.simple('    Prints this help.');
    },
  });
}
