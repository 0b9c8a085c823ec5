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
import { raftEntryLines, tableFields } from '../raft-lines.js';
import { type FileReport, namesIn, OK, type Verdict, verdictOf } from './file-report.js';

export async function inspectRaft(dataFolder: string, report: FileReport): Promise<void> {
  const folder = join(dataFolder, RAFT_FOLDER);
  const names = namesIn(folder);
  const [snapshots, segments] = [snapshotsIn(names), segmentsIn(names)];
  const identity = join(dataFolder, IDENTITY_PATH);
  if (existsSync(identity)) report.addWhole('identity', identity, decodeIdentity);
  const hardState = join(folder, HARD_STATE_NAME);
  if (names.includes(HARD_STATE_NAME)) report.addWhole('hard-state', hardState, decodeHardState);
  else if (segments.length > 0 || snapshots.some((index) => index > 0))
    report.add('hard-state', hardState, { status: 'missing' });
  if (names.includes(LOSS_NAME)) report.addWhole('loss', join(folder, LOSS_NAME), decodeLoss);
  if (snapshots.length === 0 && names.includes(HARD_STATE_NAME)) report.add('snapshot', folder, { status: 'missing' });
  for (const index of snapshots) report.addWhole('snapshot', join(folder, snapshotName(index)), snapshotFields);
  for (const [at, sequence] of segments.entries()) {
    if (at > 0 && segments[at - 1] !== sequence - 1)
      report.add('raft-segment', join(folder, segmentName(sequence - 1)), { status: 'missing' });
    inspectSegment(join(folder, segmentName(sequence)), { sequence, isLast: at === segments.length - 1 }, report);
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

function inspectSegment(file: string, place: { sequence: number; isLast: boolean }, report: FileReport): void {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    return report.add('raft-segment', file, verdictOf(error));
  }
  const { batches, fault } = decodeSegment(bytes, place.sequence);
  const entries = batches.flat();
  report.records(entries.flatMap(raftEntryLines));
  let verdict: Verdict = fault === undefined ? OK : verdictOf(fault.error, fault.offset);
  const isTail = place.isLast && fault?.isIntact === false && fault.lastBehind === undefined;
  if (isTail) verdict = { ...verdict, status: 'unfinished' };
  const range = { firstIndex: entries[0]?.index, lastIndex: entries.at(-1)?.index };
  report.add('raft-segment', file, verdict, { bytes: bytes.length, entries: entries.length, ...range });
}
