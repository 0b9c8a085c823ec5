/** Passes over all keys of the target: removing those of a source, and releasing held expiries. */
import { type Fetch, fieldChanges, hashScans, keyReleases, released, scanKeys, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { type Connection, keyAt, type Place } from '#libs/tools/client';
import { type Reporter, sizesOf, totalKeys } from '#libs/tools/keys';

export async function countKeys(target: Connection, places: readonly Place[]): Promise<number> {
  return totalKeys({ sizes: await sizesOf(target, places) });
}

/**
 * The first place is flushed even without keys, because that drops the search indexes of database 0. The place of a lease
 * comes last, so that no held expiry outlasts the lease.
 */
export async function flushPlaces(target: Connection, places: readonly Place[], last?: Place): Promise<void> {
  const used = places.length > 1 ? (await sizesOf(target, places)).map(({ place }) => place) : [];
  const ordered = [...new Set([places[0], ...used])].toSorted((a, b) => Number(a === last) - Number(b === last));
  for (const place of ordered) await target.call(['FLUSHDB'], place);
}

/** Yields the keys of the places, a page at a time. */
export async function* pagesOf(
  target: Connection,
  places: readonly Place[],
): AsyncGenerator<{ readonly place: Place; readonly keys: Uint8Array[] }> {
  for (const { place } of await sizesOf(target, places)) {
    let cursor = '0';
    do {
      const page = await target.fetch(scanKeys(cursor), place);
      ({ cursor } = page);
      if (page.keys.length > 0) yield { place, keys: page.keys };
    } while (cursor !== '0');
  }
}

export async function removeKeys(
  target: Connection,
  places: readonly Place[],
  isChosen: (key: Uint8Array) => boolean,
): Promise<void> {
  for await (const { place, keys } of pagesOf(target, places)) {
    await callPerKey(target, place, 'UNLINK', keys.filter(isChosen));
  }
}

/** Gives every key, and on request every hash field, its real expiry. Running it again changes nothing. */
export async function releaseExpiries(
  target: Connection,
  places: readonly Place[],
  hasFields: boolean,
  reporter: Reporter,
): Promise<void> {
  reporter.begin('Restoring expiries', await countKeys(target, places));
  for await (const page of pagesOf(target, places)) {
    await releasePage(target, page, hasFields);
    reporter.advance(page.keys.length);
  }
  reporter.end();
}

export async function releasePage(
  target: Connection,
  { place, keys }: { readonly place: Place; readonly keys: readonly Uint8Array[] },
  hasFields: boolean,
): Promise<void> {
  if (hasFields)
    for await (const releases of fieldReleases(target, place, keys)) await callEach(target, place, releases);
  await callEach(target, place, await fetchEach(target, place, keyReleases(keys)));
}

/** Yields the commands that release the held fields of the hashes among the keys, or change their expiries otherwise. */
export async function* fieldReleases(
  target: Connection,
  place: Place,
  keys: readonly Uint8Array[],
  change: (timeMs: number) => number = released,
): AsyncGenerator<Words[]> {
  for (let scans = await fetchEach(target, place, hashScans(keys)); scans.length > 0;) {
    const { commands, rest } = await fetchEach(target, place, fieldChanges(scans, change));
    yield commands;
    scans = rest;
  }
}

async function fetchEach<Result>(server: Connection, place: Place, steps: Fetch<Result>): Promise<Result> {
  let step = steps.next();
  while (step.done !== true) step = steps.next(await callEach(server, place, step.value));
  return step.value;
}

/** Runs repeatable commands whose second word is a key, and throws on the first error reply. */
export async function callEach(server: Connection, place: Place, commands: readonly Words[]): Promise<RespValue[]> {
  return (await server.replies(commands, place)).map((reply, i) => {
    if (!(reply instanceof RespError)) return reply;
    const [name, key] = commands[i];
    throw server.failure(`${String(name)} of ${keyAt(key as Uint8Array, place)}: ${reply.message}`);
  });
}

/** Runs a command whose only argument is a key, once for each key. */
export function callPerKey(
  server: Connection,
  place: Place,
  name: string,
  keys: readonly Uint8Array[],
): Promise<RespValue[]> {
  const commands = keys.map((key) => [name, key]);
  return callEach(server, place, commands);
}
