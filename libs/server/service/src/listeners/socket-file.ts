import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { RespListener } from '#libs/adapters/resp-listener';
import { reasonOf } from '#libs/server/config';
import type { ServiceContext } from '../service-context.js';
import { StartError } from './ports.js';

/** A cluster port has none, although its node may share the configuration of a gateway. */
export function hasUnixSocket({ config, role }: ServiceContext): boolean {
  return config.network.unixSocket !== '' && config.protocols.respEnabled && role !== 'storage-node';
}

/** A socket that cannot be opened fails the start only if there is no Redis port. */
export async function openUnixSocket<Session>(
  { config: { network, origin }, logger }: ServiceContext,
  listener: RespListener<Session>,
): Promise<void> {
  const path = network.unixSocket;
  try {
    await listener.startUnix({ path, mode: Number.parseInt(network.unixSocketPerm, 8) });
    const group = origin.process?.socketGroup;
    // Node cannot look up a group by its name.
    if (group !== undefined) {
      await promisify(execFile)('chgrp', ['--', group, path]).catch((error: unknown) =>
        logger.log('WARN', 'RESP_SERVER', 'unixsocketgroup: the group of the socket cannot be changed', { error }),
      );
    }
    logger.log('INFO', 'RESP_SERVER', 'the Unix socket is open', { details: { path } });
  } catch (error) {
    const problem = `network.unix_socket: cannot listen on ${path}: ${reasonOf(error)}`;
    if (network.unixSocketOnly) throw new StartError(problem, { cause: error });
    logger.log('WARN', 'RESP_SERVER', `${problem}; serving only TCP`);
  }
}
