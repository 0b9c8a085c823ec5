/** Checks that the target equals a source that was followed: it has the source's keys, and no others. */
import { Connection, type ConnectionOptions, keyAt, type Place } from '#libs/tools/client';
import { type Job, MAX_LISTED_KEYS, openRedisSource, released, verifyKeys } from '#libs/tools/keys';
import { isMarker } from '../replay/replay-target.js';
import { Scope } from '../replay/scope.js';
import { slotOf } from '../replay/share.js';
import { callPerKey, countKeys, pagesOf } from '../replay/target-keys.js';
import { placed } from '../copy/run-import.js';
import type { FollowOptions } from './run-follow.js';
import { Topology } from './topology.js';

/** A key that expires this soon may be gone at the source already, whose clock can be ahead. */
const CLOCK_MARGIN_MS = 1_000;
const NO_KEY = -2;

export async function verifyCopy(job: Job, options: FollowOptions): Promise<void> {
  const warn = (line: string): void => job.reporter.warn(line);
  const sourceOptions = { ...sourceOptionsOf(job), serverAt: options.serverAt, isNoTouch: true, warn };
  await Connection.use(job.server, job, async (target) => {
    const scope = await Scope.open(target, options);
    const extra = await countExtraKeys(job, target, scope, options);
    const source = await openRedisSource(options.source, sourceOptions);
    try {
      await verifyKeys(placed(source, scope), target, [scope.definition], job, { isReplica: true, extra });
    } finally {
      await source.close();
    }
  });
}

async function countExtraKeys(job: Job, target: Connection, scope: Scope, options: FollowOptions): Promise<number> {
  const topology = await Topology.discover(options.source, options.serverAt);
  const { shares } = topology;
  const primaries: Connection[] = [];
  let extra = 0;
  try {
    for (const share of shares) primaries.push(await Connection.open(topology.primaryOf(share), sourceOptionsOf(job)));
    job.reporter.begin('Looking for extra keys', await countKeys(target, scope.places));
    for await (const { place, keys } of pagesOf(target, scope.places)) {
      job.signal.throwIfAborted();
      const from: Place = { store: 'default', database: scope.database ?? place.database };
      for (const { index, ownsSlot } of shares) {
        const own = keys.filter((key) => !isMarker(key) && (ownsSlot?.(slotOf(key)) ?? true));
        const found = await callPerKey(primaries[index], from, 'EXISTS', own);
        const absent = own.filter((_, i) => found[i] === 0);
        for (const key of await lastingKeys(target, place, absent)) {
          if (++extra <= MAX_LISTED_KEYS) job.reporter.warn(`The ${keyAt(key, place)} is not in the source.`);
        }
      }
      job.reporter.advance(keys.length);
    }
    return extra;
  } finally {
    for (const primary of primaries) primary.close();
  }
}

async function lastingKeys(target: Connection, place: Place, keys: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const times = await callPerKey(target, place, 'PEXPIRETIME', keys);
  const soonMs = Date.now() + CLOCK_MARGIN_MS;
  return keys.filter((_, i) => times[i] !== NO_KEY && (Number(times[i]) < 0 || released(Number(times[i])) > soonMs));
}

/** Leaves out the consistency level, which only the target knows. */
function sourceOptionsOf({ retryMs, signal, interruption }: Job): ConnectionOptions {
  return { retryMs, signal, interruption };
}
