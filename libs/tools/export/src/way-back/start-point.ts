/** Decides where an export starts: at the target's markers, at the cutover of an import, or with a new copy. */
import type { WantedKey } from '#libs/commands';
import { earlierId } from '#libs/data/change-feed';
import { counted } from '#libs/tools/client';
import { callEach, callPerKey, fieldReleases, mayHavePassed } from '#libs/tools/import';
import { held, isHeld, type Job } from '#libs/tools/keys';
import { recordedCutover } from './cutover-record.js';
import { type ExportTarget, withKeys } from './export-target.js';
import { Refusal } from './failures.js';
import type { Ledger } from './ledger.js';
import { type ExportState, hasLostCommits, hasMovedLanes, latestOf, type Marker } from './markers.js';
import { isSameStore, PREFIXES_CHANGED, type StoreReader } from './store-reader.js';

/** Expiries within this time are held at the start. The `ExpiryKeeper` has time for the later ones. */
const NEAR_MS = 300_000;
const NEAR_PER_KEY_MS = 0.3;
/** The target's clock may be ahead of the source's by this much. */
const CLOCK_MARGIN_MS = 10_000;
const SLOTS_MOVED =
  'Slots of the target have moved. If a shard behind a proxy has lost writes before that, only --verify finds them.';

export interface StartOptions {
  readonly overwrite?: boolean;
  readonly fromCutover?: boolean;
  /** Ignores the position in the markers. */
  readonly needsCopy?: boolean;
}

export interface StartPoint {
  readonly kind: 'copy' | 'cutover' | 'markers';
  readonly state: ExportState;
  /** The keys that the markers list. */
  readonly stale: readonly WantedKey[];
}

export async function findStart(
  job: Job,
  source: StoreReader,
  ledger: Ledger,
  options: StartOptions,
): Promise<StartPoint> {
  const { target, found, names } = ledger;
  const { identity, closed } = source.start;
  if (target.places[0].store === source.store && identity.startsWith(`${target.clusterId}/`)) {
    throw new Refusal(`${target.name}: the target is the source itself`);
  }
  const markers = found.flat();
  const stale = [...new Set(markers)].flatMap((marker) => marker.stale);
  const fresh: ExportState = {
    phase: 'copying',
    source: identity,
    from: closed,
    safeUntilMs: null,
    repairsUntilMs: 0,
    hasFields: false,
  };
  const copy: StartPoint = { kind: 'copy', state: fresh, stale };
  if (
    markers.length > 0 &&
    markers.every(({ state }) => isSameStore(state.source, identity) && state.phase !== 'ended')
  ) {
    if (options.needsCopy === true) return copy;
    if (markers.some(({ state }) => state.source !== identity)) {
      job.reporter.warn(`Copying again, because ${PREFIXES_CHANGED}.`);
      return copy;
    }
    if (markers.length < names.length || markers.some(({ state }) => state.phase === 'copying')) {
      job.reporter.warn('Copying again, because the target has only a part of the keys.');
      return copy;
    }
    if (found.some(hasMovedLanes)) job.reporter.warn(SLOTS_MOVED);
    const state = resumedState(found);
    return {
      kind: 'markers',
      stale,
      state: mayHavePassed(state.safeUntilMs ?? Infinity) ? await holdExpiries(job, source, target, state) : state,
    };
  }
  if (markers.length === 0 && options.fromCutover === true) {
    const from = await recordedCutover(source, target);
    if (from !== undefined)
      return {
        kind: 'cutover',
        stale,
        state: await holdExpiries(job, source, target, { ...fresh, phase: 'following', from }),
      };
    const problem =
      'no import has recorded a cutover from this target, or it has restarted, failed over or been exported to since';
    throw new Refusal(`${target.name}: ${problem}; use --overwrite in place of --from-cutover`);
  }
  const keys = await withKeys(target, job.signal, (space) => space.count());
  if (keys === 0 || options.overwrite === true) return copy;
  throw new Refusal(
    markers.length === 0
      ? `${target.name} has ${counted(keys, 'key')}; --overwrite deletes them, and --from-cutover continues after an import`
      : `${target.name} has the keys of an export that has ended or had another source; --overwrite deletes them, and --restore-expiries keeps them`,
  );
}

/** Combines the last round of each primary, or of each of its lanes if one of them has lost an earlier round. */
function resumedState(found: readonly (readonly Marker[])[]): ExportState {
  const states = found.flatMap((own) => (hasLostCommits(own) ? own : [latestOf(own)])).map(({ state }) => state);
  return {
    ...states[0],
    from: states.map(({ from }) => from).reduce(earlierId),
    safeUntilMs: Math.min(...states.map(({ safeUntilMs }) => safeUntilMs ?? Infinity)),
    repairsUntilMs: Math.max(...states.map(({ repairsUntilMs }) => repairsUntilMs)),
    hasFields: states.some(({ hasFields }) => hasFields),
  };
}

/** Holds the near expiries of a target whose keys have been expiring. Those that are gone are repaired by their next change. */
async function holdExpiries(
  job: Job,
  source: StoreReader,
  target: ExportTarget,
  state: ExportState,
): Promise<ExportState> {
  const { reporter, signal } = job;
  let { hasFields } = state;
  const holdField = (timeMs: number): number => {
    hasFields = true;
    return isHeld(timeMs) ? timeMs : held(timeMs);
  };
  return withKeys(target, signal, async (space) => {
    const count = await space.count();
    const safeUntilMs = Math.ceil(Date.now() + NEAR_MS + NEAR_PER_KEY_MS * count);
    reporter.begin('Holding expiries', count);
    for await (const page of space.pages()) {
      for await (const { connection, place, keys } of space.split(page)) {
        const times = (await callPerKey(connection, place, 'PEXPIRETIME', keys)).map(Number);
        const holds = keys.flatMap((key, i) =>
          times[i] > 0 && times[i] < safeUntilMs ? [['PEXPIREAT', key, String(held(times[i]))]] : [],
        );
        await callEach(connection, place, holds);
        if (!target.hasFieldExpiries) continue;
        for await (const changes of fieldReleases(connection, place, keys, holdField))
          await callEach(connection, place, changes);
      }
      reporter.advance(page.keys.length);
    }
    reporter.end();
    return { ...state, safeUntilMs, hasFields, repairsUntilMs: (await source.position()).latest.ms + CLOCK_MARGIN_MS };
  });
}
