// The reads that compare a running deployment with what a release recorded.
import { withRaw } from '../client-cases/target.js';
import { encoded, fieldsOf, type Printable, type RawConnection } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';
import { type Check, type Expected, hypercache, type Read } from './fixture.js';

const RETRYABLE_ERROR = /^-(?:TRYAGAIN|CLUSTERDOWN|LOADING|TIMEOUT|NOREPLICAS)/;
const PIPELINED_READS = 32;

const isRetryable = (reply: Printable): boolean => typeof reply === 'string' && RETRYABLE_ERROR.test(reply);

export type Reading = [command: string[], reply: Printable];

export const words = (line: string): string[] => line.split(' ');

export const checksOf = (database: string, reads: Reading[]): Check[] =>
  reads.map(([command, reply]) => ({ database, command, reply }));

/** Retries only while the service reports that it is not available yet. */
export function run(raw: RawConnection, command: readonly string[]): Promise<Printable> {
  return eventually(`${command[0]} is served`, async () => {
    const reply = await raw.run(...command);
    if (isRetryable(reply)) throw new Error(String(reply));
    return reply;
  });
}

export async function write(raw: RawConnection, database: string, commands: readonly string[][]): Promise<void> {
  for (const command of [['SELECT', ...words(database)], ...commands]) {
    expect([command[0], String(await run(raw, command))]).toEqual([command[0], expect.not.stringMatching(/^-[A-Z]/)]);
  }
}

function without(positions: readonly number[] | undefined, reply: Printable): Printable {
  return Array.isArray(reply) ? reply.filter((_, index) => !positions?.includes(index)) : reply;
}

function valueOf(name: string | undefined, reply: Printable): Printable {
  return name !== undefined && Array.isArray(reply) ? fieldsOf(reply)[name] : reply;
}

function only(names: readonly string[] | undefined, reply: Printable): Printable {
  return names !== undefined && Array.isArray(reply) ? names.map((name) => fieldsOf(reply)[name]) : reply;
}

/** Sends the commands in one chunk, so that their transactions can share a commit. */
export function sendAtOnce(raw: RawConnection, commands: readonly (readonly string[])[]): void {
  raw.write(Buffer.concat(commands.map(encoded)));
}

export async function runAtOnce(raw: RawConnection, commands: readonly (readonly string[])[]): Promise<Printable[]> {
  const replies: Printable[] = [];
  sendAtOnce(raw, commands);
  while (replies.length < commands.length) replies.push(await raw.next());
  return replies;
}

/** Pipelines the commands, and repeats those that the service could not serve yet. */
async function runAll(raw: RawConnection, commands: readonly (readonly string[])[]): Promise<Printable[]> {
  const replies = await runAtOnce(raw, commands);
  for (const [index, reply] of replies.entries()) {
    if (isRetryable(reply)) replies[index] = await run(raw, commands[index]);
  }
  return replies;
}

/** Returns the reads with their current replies. */
export function read(gateway: ServiceProcess, reads: readonly Read[]): Promise<Check[]> {
  return withRaw(gateway.ports.respPort, async (raw) => {
    const checks: Check[] = [];
    while (checks.length < reads.length) {
      const next = reads.slice(checks.length, checks.length + PIPELINED_READS);
      const end = next.findIndex(({ database }) => database !== next[0].database);
      const batch = end === -1 ? next : next.slice(0, end);
      expect(await run(raw, ['SELECT', ...words(batch[0].database)])).toBe('OK');
      const replies = await runAll(
        raw,
        batch.map(({ command }) => command),
      );
      for (const [index, { database, command, omitted, omittedInRows, fields, field }] of batch.entries()) {
        const rows = only(fields, without(omitted, valueOf(field, replies[index])));
        const reply = Array.isArray(rows) ? rows.map((row) => without(omittedInRows, row)) : rows;
        checks.push({ database, command, omitted, omittedInRows, fields, field, reply });
      }
    }
    return checks;
  });
}

export async function featureLevelOf(gateway: ServiceProcess): Promise<number> {
  const info = String(await withRaw(gateway.ports.respPort, (raw) => run(raw, ['CLUSTER', 'INFO'])));
  expect(info).toContain('hypercache_feature_level:');
  return Number(/hypercache_feature_level:(\d+)/.exec(info)?.[1]);
}

/** Waits as an operator does before stopping the next node. */
export function whenReplicated(gateway: ServiceProcess): Promise<void> {
  return eventually('no replica is missing or lags', async () => {
    const info = String(await withRaw(gateway.ports.respPort, (raw) => raw.run('CLUSTER', 'INFO')));
    expect(info).toContain('hypercache_partitions_under_replicated:0\r\n');
    expect(info).toContain('hypercache_partitions_lagging:0\r\n');
  });
}

export async function getJson<T>(gateway: ServiceProcess, path: string): Promise<T> {
  const url = `http://127.0.0.1:${gateway.ports.httpPort}/api/v1/${path}`;
  const response = await fetch(url, { headers: { connection: 'close' } });
  expect(response.status).toBe(200);
  return (await response.json()) as T;
}

/** The state of each member of the cluster, by its id. */
export async function membersOf(gateway: ServiceProcess): Promise<Record<string, string>> {
  const { nodes } = await getJson<{ nodes: { id: string; state: string }[] }>(gateway, 'cluster');
  return Object.fromEntries(nodes.map(({ id, state }) => [id, state]));
}

export async function storeDefinition(gateway: ServiceProcess, name: string): Promise<Record<string, unknown>> {
  const definition = await getJson<Record<string, unknown>>(gateway, `stores/${name}`);
  delete definition['statistics'];
  return definition;
}

/** Restores a backup or an archive with the `hypercache` command of the gateway's own build. */
export async function restoreBackup(gateway: ServiceProcess, path: string, ...flags: string[]): Promise<void> {
  const address = `127.0.0.1:${gateway.ports.respPort}`;
  await hypercache(gateway.release, 'restore', path, '--verify', '--gateways', address, ...flags);
}

export async function expectChecks(gateway: ServiceProcess, checks: readonly Check[]): Promise<void> {
  const actual = await read(gateway, checks);
  for (const [index, check] of checks.entries()) expect(asRecorded(actual[index], check)).toEqual(check);
}

/** The changes that releases up to 0.7.0 recorded have no `type`, and are marked as left out where they now have commands. */
function asRecorded(actual: Check, recorded: Check): Check {
  const { command, reply } = actual;
  const isFeed = command[0] === 'XRANGE' && command[1].startsWith('__changes__:') && Array.isArray(reply);
  if (!isFeed || JSON.stringify(recorded.reply).includes('"type"')) return actual;
  const oldField = (name: string, at: number, fields: string[]): string[] => {
    if (at % 2 === 1 || name === 'type') return [];
    return name.startsWith('commands') ? ['values_left_out', '1'] : [name, fields[at + 1]];
  };
  const changes = reply as unknown as [string, string[]][];
  return { ...actual, reply: changes.map(([id, fields]) => [id, fields.flatMap(oldField)]) };
}

/** Runs the fixture's RESTORE-TO and UNDO commands, if it has any. Its other checks no longer hold afterwards. */
export async function expectRestorable(gateway: ServiceProcess, { restore, undos = [] }: Expected): Promise<void> {
  for (const { database, command, fields = {}, checks } of restore === undefined ? undos : [restore, ...undos]) {
    const [{ reply }] = await read(gateway, [{ database, command }]);
    expect([command, reply]).toEqual([command, expect.any(Array)]);
    expect([command, fieldsOf(reply)]).toMatchObject([command, fields]);
    await expectChecks(gateway, checks);
  }
}

export async function expectContents(gateway: ServiceProcess, expected: Expected): Promise<void> {
  for (const [name, definition] of Object.entries(expected.stores)) {
    expect(await storeDefinition(gateway, name)).toMatchObject(definition);
  }
  await expectChecks(gateway, expected.checks);
  for (const { user, password, accepted } of expected.logins) {
    const reply = await withRaw(gateway.ports.respPort, (raw) => raw.run('AUTH', user, password));
    expect([user, reply]).toEqual([user, accepted ? 'OK' : expect.stringMatching(/^-WRONGPASS/)]);
  }
  for (const { user, password, command, allowed, reply: recorded } of expected.permissions ?? []) {
    const reply = await withRaw(gateway.ports.respPort, async (raw) => {
      expect(await raw.run('AUTH', user, password)).toBe('OK');
      return String(await run(raw, command));
    });
    const wanted = allowed ? (recorded ?? expect.not.stringMatching(/^-[A-Z]/)) : expect.stringMatching(/^-NOPERM/);
    expect([user, command, reply]).toEqual([user, command, wanted]);
  }
}
