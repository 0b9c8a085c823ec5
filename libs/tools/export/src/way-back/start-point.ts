/** Decides where an export starts: at the target's markers, at the cutover of an import, or with a new copy. */
import type { WantedKey } from '#libs/commands';
import { earlierId } from '#libs/data/change-feed';
import { counted } from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';
import { recordedCutover } from './cutover-record.js';
import { withKeys } from './export-target.js';
import { Refusal } from './failures.js';
import type { Ledger } from './ledger.js';
import { type ExportState, hasLostCommits, hasMovedLanes, latestOf, type Marker, mayHoldExpiries } from './markers.js';
import { isSameStore, PREFIXES_CHANGED, type StoreReader } from './store-reader.js';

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
  const fresh: ExportState = { phase: 'copying', source: identity, from: closed, safeUntilMs: 0 };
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
    return { kind: 'markers', stale, state: resumedState(found) };
  }
  if (markers.length === 0 && options.fromCutover === true) {
    const from = await recordedCutover(source, target);
    // Release 0.8.0 holds expiries before it writes a marker.
    if (from !== undefined)
      return { kind: 'cutover', stale, state: { ...fresh, phase: 'following', from, safeUntilMs: null } };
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
    phase: 'following',
    source: states[0].source,
    from: states.map(({ from }) => from).reduce(earlierId),
    safeUntilMs: states.some(mayHoldExpiries) ? null : 0,
  };
}
