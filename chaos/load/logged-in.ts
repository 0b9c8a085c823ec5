import { CommandClient } from '../../bench/lib/command-client.js';
import type { Address } from './client.js';

/** Resolves to undefined if the connection or its login is refused. */
export async function loggedIn(gateway: Address): Promise<CommandClient | undefined> {
  let connection: CommandClient | undefined;
  try {
    connection = await CommandClient.connect(gateway);
    if (gateway.password !== undefined) await connection.call('AUTH', gateway.password);
    return connection;
  } catch {
    connection?.close();
    return undefined;
  }
}

/** Runs a task on a connection of its own. */
export async function withLogin<T>(gateway: Address, task: (connection: CommandClient) => Promise<T>): Promise<T> {
  const connection = await loggedIn(gateway);
  if (connection === undefined) throw new Error(`port ${gateway.port} accepts no login`);
  return task(connection).finally(() => connection.close());
}
