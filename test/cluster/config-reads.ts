// Runs commands at a gateway, and reads its settings over RESP and REST.
import { withRaw } from '../client-cases/target.js';
import type { RawConnection } from '../support/raw-connection.js';
import { rest } from '../support/rest-client.js';
import type { ServiceProcess } from '../support/service-process.js';

export const at = <T>(gateway: ServiceProcess, body: (raw: RawConnection) => Promise<T>): Promise<T> =>
  withRaw(gateway.ports.respPort, body);
export const run = (gateway: ServiceProcess, ...words: string[]): Promise<unknown> =>
  at(gateway, (raw) => raw.run(...words));

export async function read(gateway: ServiceProcess, ...names: string[]): Promise<Record<string, string>> {
  const reply = (await run(gateway, 'CONFIG', 'GET', ...names)) as string[];
  return Object.fromEntries(Array.from({ length: reply.length / 2 }, (_, i) => [reply[2 * i], reply[2 * i + 1]]));
}

interface Setting {
  readonly path: string;
  readonly value: string;
  readonly origin: string;
}

export async function setting(gateway: ServiceProcess, path: string): Promise<Setting | undefined> {
  const { body } = await rest(gateway.ports.httpPort, 'GET', 'config');
  return (JSON.parse(body) as { settings: Setting[] }).settings.find((setting) => setting.path === path);
}
