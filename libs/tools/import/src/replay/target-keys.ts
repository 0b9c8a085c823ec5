/** Passes over all keys of the target: removing those of a source, and releasing held expiries. */
import { bulkOf, listOf, scanKeys, textOf, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { type Connection, keyAt, type Place } from '#libs/tools/client';
import { isHeld, released, type Reporter, sizesOf, totalKeys } from '#libs/tools/keys';

const FIELDS_PER_PAGE = '1000';

export async function countKeys(target: Connection, places: readonly Place[]): Promise<number> {
  return totalKeys({ sizes: await sizesOf(target, places) });
}

/** The first place is flushed even without keys, because that drops the search indexes of database 0. */
export async function flushPlaces(target: Connection, places: readonly Place[]): Promise<void> {
  const used = places.length > 1 ? (await sizesOf(target, places)).map(({ place }) => place) : [];
  for (const place of new Set([places[0], ...used])) await target.call(['FLUSHDB'], place);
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
  const times = await callPerKey(target, place, 'PEXPIRETIME', keys);
  // XX and LT spare a key that a client has meanwhile made persistent, or given an earlier expiry.
  const releases = keys.flatMap((key, i) =>
    isHeld(Number(times[i])) ? [['PEXPIREAT', key, String(released(Number(times[i]))), 'XX', 'LT']] : [],
  );
  await callEach(target, place, releases);
}

/** Yields the commands that release the held fields of the hashes among the keys, or change their expiries otherwise. */
export async function* fieldReleases(
  target: Connection,
  place: Place,
  keys: readonly Uint8Array[],
  change: (timeMs: number) => number = released,
): AsyncGenerator<Words[]> {
  const types = await callPerKey(target, place, 'TYPE', keys);
  let scans = keys.filter((_, i) => types[i] === 'hash').map((key) => ({ key, cursor: '0' }));
  while (scans.length > 0) {
    const requests = scans.map(({ key, cursor }) => ['HSCAN', key, cursor, 'COUNT', FIELDS_PER_PAGE, 'NOVALUES']);
    const pages = (await callEach(target, place, requests)).map(listOf).map(([cursor, fields], i) => ({
      key: scans[i].key,
      cursor: textOf(cursor),
      fields: listOf(fields).map(bulkOf),
    }));
    const found = pages.filter(({ fields }) => fields.length > 0);
    const reads = found.map(({ key, fields }) => ['HPEXPIRETIME', key, 'FIELDS', String(fields.length), ...fields]);
    yield (await callEach(target, place, reads)).flatMap((times, i) =>
      listOf(times)
        .map(Number)
        .flatMap((timeMs, at) =>
          timeMs > 0 && change(timeMs) !== timeMs ? [[change(timeMs), found[i].fields[at]] as const] : [],
        )
        .map(([timeMs, field]) => ['HPEXPIREAT', found[i].key, String(timeMs), 'XX', 'FIELDS', '1', field]),
    );
    scans = pages.filter(({ cursor }) => cursor !== '0');
  }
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
