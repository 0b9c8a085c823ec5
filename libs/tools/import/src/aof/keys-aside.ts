/**
 * Keeps the keys of earlier append-only files out of the way of the next one. After a resharding, the histories of two
 * primaries write and delete the same keys, and only the result of each history counts. The keys in the slots that the next
 * file touches are therefore renamed, and get their names back afterwards.
 */
import { latin1Bytes } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { Connection, keyAt, type Place, ToolError } from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';
import { type ReplayTarget } from '../replay/replay-target.js';
import { type SlotFilter, slotOf, tagsBySlot } from '../replay/share.js';
import { pagesOf } from '../replay/target-keys.js';

const CLOSE_BRACE = 0x7d;

type Rename = readonly [from: Uint8Array, to: Uint8Array];

/** Calls `replay` while the slots have no keys. Throws if it has left a key that an earlier file has too. */
export async function withKeysAside<Result>(
  job: Job,
  target: ReplayTarget,
  { path, ownsSlot }: { readonly path: string; readonly ownsSlot: SlotFilter },
  replay: () => Promise<Result>,
): Promise<Result> {
  const renameAll = (renameOf: (key: Uint8Array) => Uint8Array | undefined): Promise<void> =>
    Connection.use(job.server, job, async (connection) => {
      for await (const { place, keys } of pagesOf(connection, target.scope.places)) {
        job.signal.throwIfAborted();
        const renames = keys.map((key) => [key, renameOf(key)] as const).filter((pair): pair is Rename => !!pair[1]);
        const taken = await rename(connection, place, renames);
        if (taken !== undefined) throw new ToolError(`${path}: the ${keyAt(taken, place)} is also in an earlier file`);
      }
    });
  // A hash tag keeps the key in its slot, where a rename does not copy the value.
  const prefixes = tagsBySlot().map((tag) => latin1Bytes(`${target.asidePrefix}{${tag}}`));
  let hasAny = false;
  await renameAll((key) => {
    if (!ownsSlot(slotOf(key)) || target.uses(key)) return undefined;
    hasAny = true;
    return Buffer.concat([prefixes[slotOf(key)], key]);
  });
  const result = await replay();
  if (hasAny) await renameAll((key) => (target.isAside(key) ? key.subarray(key.indexOf(CLOSE_BRACE) + 1) : undefined));
  return result;
}

/** Returns the first new name that exists already. A key is missing if a scan or a retry has repeated it. */
async function rename(target: Connection, place: Place, renames: readonly Rename[]): Promise<Uint8Array | undefined> {
  const commands = renames.map((names) => ['RENAMENX', ...names]);
  for (const [i, reply] of (await target.replies(commands, place)).entries()) {
    const [from, to] = renames[i];
    if (reply === 0) return to;
    if (reply instanceof RespError && reply.message !== 'ERR no such key') {
      throw target.failure(`cannot rename the ${keyAt(from, place)}: ${reply.message}`);
    }
  }
  return undefined;
}
