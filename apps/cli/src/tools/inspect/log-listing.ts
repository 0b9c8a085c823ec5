/** Lists the files of a storage node's log in an order that gives a consistent picture while the node writes. */
import { readFileSync, statSync } from 'node:fs';
import {
  checkpointsIn,
  decodeManifest,
  FileNames,
  type Manifest,
  segmentsIn,
  setAsideIn,
} from '#libs/durability/event-log';
import { ifReadable, namesIn } from './file-report.js';

export interface ListedFile {
  readonly path: string;
  /** Undefined for a file outside a data folder, whose name means nothing. */
  readonly number: number | undefined;
  /** The size when the file was listed. Later bytes are not read. */
  readonly bytes: number;
}

export interface LogListing {
  /** Undefined if it is absent or does not decode. */
  readonly manifest: Manifest | undefined;
  readonly segments: readonly ListedFile[];
  readonly checkpoints: readonly ListedFile[];
  /** The paths of files that recovery would need. */
  readonly missingSegments: readonly string[];
  readonly missingCheckpoints: readonly string[];
  readonly setAside: readonly string[];
}

/** A longer gap is reported by its first segments. */
const MAX_MISSING_SEGMENTS = 100;

/**
 * The manifest is read first, so everything that it calls durable is in the listing. Sizes are taken newest first, so a
 * segment is complete if its successor has data. A second look at the manifest reveals files that were deleted on purpose.
 */
export function listLog(folder: string): LogListing {
  const names = new FileNames(folder);
  const manifest = readManifest(names.manifest);
  const [logNames, checkpointNames] = [namesIn(names.logFolder), namesIn(names.checkpointFolder)];
  const segments = withSizes(segmentsIn(logNames), (number) => names.segment(number));
  const checkpoints = withSizes(checkpointsIn(checkpointNames), (number) => names.checkpoint(number));
  const latest = readManifest(names.manifest);
  const needed = manifest?.checkpoint === latest?.checkpoint ? (manifest?.checkpoint ?? 0) : 0;
  const lacksCheckpoint = needed > 0 && !checkpoints.some(({ number }) => number === needed);
  const first = latest?.firstSegment ?? segments[0]?.number ?? 1;
  const last = Math.max(manifest?.durable.segment ?? 0, segments.findLast(({ bytes }) => bytes > 0)?.number ?? 0);
  return {
    manifest,
    segments,
    checkpoints,
    missingSegments: absentNumbers(segments, first, last).map((number) => names.segment(number)),
    missingCheckpoints: lacksCheckpoint ? [names.checkpoint(needed)] : [],
    setAside: [
      ...setAsideIn(logNames).map((name) => `${names.logFolder}/${name}`),
      ...setAsideIn(checkpointNames).map((name) => `${names.checkpointFolder}/${name}`),
    ],
  };
}

function withSizes(numbers: readonly number[], pathOf: (number: number) => string): ListedFile[] {
  const listed = numbers.toReversed().flatMap((number) => {
    const bytes = statSync(pathOf(number), { throwIfNoEntry: false })?.size;
    return bytes === undefined ? [] : [{ path: pathOf(number), number, bytes }];
  });
  return listed.reverse();
}

function absentNumbers(files: readonly ListedFile[], first: number, last: number): number[] {
  const present = new Set(files.map(({ number }) => number));
  const absent: number[] = [];
  for (let number = first; number <= last && absent.length < MAX_MISSING_SEGMENTS; number++) {
    if (!present.has(number)) absent.push(number);
  }
  return absent;
}

function readManifest(path: string): Manifest | undefined {
  return ifReadable(() => decodeManifest(readFileSync(path)));
}
