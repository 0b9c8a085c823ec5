/** The flags of the subcommands that connect to NATS. They are apart from nats-connection.ts, which is loaded on demand. */
import type { Command } from 'commander';

export type NatsFlags = { readonly [Name in 'natsServers' | 'cluster' | 'config' | 'dataDir']?: string | undefined };

export function withNatsFlags(command: Command): Command {
  return command
    .option('--nats-servers <url,...>', 'NATS servers (HC_NATS_SERVERS)')
    .option('--cluster <name>', 'cluster name (HC_CLUSTER)')
    .option('--config <file>', 'configuration file with the NATS settings (HC_CONFIG)')
    .option('--data-dir <folder>', 'folder of a running "hypercache cluster", for its NATS address, name and login');
}
