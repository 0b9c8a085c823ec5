/** Prints and verifies a coordinator's files: its identity, term and vote, snapshots and log segments. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  decodeHardState,
  decodeLoss,
  decodeSegment,
  decodeSnapshot,
  HARD_STATE_NAME,
  LOSS_NAME,
  segmentName,
  segmentsIn,
  snapshotName,
  snapshotsIn,
} from '#libs/control/raft-log';
import { decodeIdentity, IDENTITY_PATH, RAFT_FOLDER, ReplicatedState } from '#libs/hosts/coordinator-host';
import { decodeSavedTable, TABLE_FILE } from '#libs/hosts/storage-host';
import { raftEntryLines, tableFields } from '../raft-lines.js';
import { type FileReport, ifReadable, namesIn, OK, type Verdict, verdictOf } from './file-report.js';
import { RaftLogCheck } from './raft-log-check.js';

interface SegmentPlace {
  readonly sequence: number;
  readonly isLast: boolean;
  /** Undefined if the log cannot be judged as a whole, because a file is already known to be unusable. */
  readonly check: RaftLogCheck | undefined;
}

export async function inspectRaft(dataFolder: string, report: FileReport): Promise<void> {
  const folder = join(dataFolder, RAFT_FOLDER);
  // These are read before the listing, because a running node writes them after the files that they imply.
  const identity = join(dataFolder, IDENTITY_PATH);
  const hasGroup = Boolean(ifReadable(() => decodeIdentity(readFileSync(identity)))?.groupId);
  const hasSavedTable = ifReadable(() => decodeSavedTable(readFileSync(join(dataFolder, TABLE_FILE)))) !== undefined;
  const floor = ifReadable(() => decodeLoss(readFileSync(join(folder, LOSS_NAME))));
  const names = namesIn(folder);
  const [snapshots, segments] = [snapshotsIn(names), segmentsIn(names)];
  if (existsSync(identity)) report.addWhole('identity', identity, decodeIdentity);
  const hardState = join(folder, HARD_STATE_NAME);
  if (names.includes(HARD_STATE_NAME)) report.addWhole('hard-state', hardState, decodeHardState);
  else if (hasGroup || segments.length > 0 || snapshots.some((index) => index > 0))
    report.add('hard-state', hardState, { status: 'missing' });
  if (names.includes(LOSS_NAME)) report.addWhole('loss', join(folder, LOSS_NAME), decodeLoss);
  if (snapshots.length === 0 && names.includes(HARD_STATE_NAME)) report.add('snapshot', folder, { status: 'missing' });
  for (const index of snapshots) report.addWhole('snapshot', join(folder, snapshotName(index)), snapshotFields);
  const check = ifReadable(() => {
    const { term } = decodeHardState(readFileSync(hardState));
    const snapshot = decodeSnapshot(readFileSync(join(folder, snapshotName(snapshots.at(-1) ?? 0))));
    return new RaftLogCheck({ term, snapshot, floor, hasSavedTable });
  });
  await inspectSegments(folder, segments, check, report);
}

async function inspectSegments(
  folder: string,
  segments: readonly number[],
  check: RaftLogCheck | undefined,
  report: FileReport,
): Promise<void> {
  const problem = segments.length === 0 ? check?.problem() : undefined;
  if (problem !== undefined) report.add('raft-segment', join(folder, segmentName(1)), { status: 'missing', problem });
  let isWhole = true;
  for (const [at, sequence] of segments.entries()) {
    if (at > 0 && segments[at - 1] !== sequence - 1) {
      report.add('raft-segment', join(folder, segmentName(sequence - 1)), { status: 'missing' });
      isWhole = false;
    }
    const place = { sequence, isLast: at === segments.length - 1, check: isWhole ? check : undefined };
    if (inspectSegment(join(folder, segmentName(sequence)), place, report).status !== 'ok') isWhole = false;
    await report.printer.drained();
  }
}

function snapshotFields(bytes: Uint8Array): object {
  const { index, term, configuration, data } = decodeSnapshot(bytes);
  const state = new ReplicatedState();
  state.restore(data);
  const { table } = state.cluster;
  return { index, term, ...configuration, ...(table !== undefined && tableFields(table)) };
}

/** A loss in the log as a whole is reported with the last segment. */
function inspectSegment(file: string, place: SegmentPlace, report: FileReport): Verdict {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    const verdict = verdictOf(error);
    report.add('raft-segment', file, verdict);
    return verdict;
  }
  const { batches, fault } = decodeSegment(bytes, place.sequence);
  const entries = batches.flat();
  const lines = entries.flatMap(raftEntryLines);
  report.records(lines);
  place.check?.add(
    batches,
    lines.some(({ fields }) => Reflect.get(fields, 'kind') === 'ClusterFormed'),
  );
  let verdict: Verdict = fault === undefined ? OK : verdictOf(fault.error, fault.offset);
  const isTail = place.isLast && fault?.isIntact === false && fault.lastAfter === undefined;
  if (isTail) verdict = { ...verdict, status: 'unfinished' };
  const problem = place.isLast && (fault === undefined || isTail) ? place.check?.problem() : undefined;
  if (problem !== undefined) verdict = { ...verdict, status: 'damaged', problem };
  const range = { firstIndex: entries[0]?.index, lastIndex: entries.at(-1)?.index };
  report.add('raft-segment', file, verdict, { bytes: bytes.length, entries: entries.length, ...range });
  return verdict;
}
