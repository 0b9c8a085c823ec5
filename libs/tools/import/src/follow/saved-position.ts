/** What each marker of `import --follow` records, so that a later run can continue without a snapshot. */
import { createHash } from 'node:crypto';
import { SLOT_COUNT } from '#libs/foundation/kernel';
import { textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Connection, ConnectionLost, ToolError } from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';
import { mayHavePassed } from '../cutover/expiry-keeper.js';
import { MARKER_PREFIX, noteOf } from '../replay/batch-writer.js';
import type { EmptiedDocuments } from '../replay/emptied-documents.js';
import { FIRST_MARKER, importClientName } from '../replay/import-traces.js';
import { type ReplayOptions, type ReplayTarget } from '../replay/replay-target.js';
import { Scope } from '../replay/scope.js';
import type { Share } from '../replay/share.js';
import { type Position, ReplicaLink } from './replica-link.js';
import type { Topology } from './topology.js';

export interface SavedPosition extends Position {
  /** The result of `subjectOf`. */
  readonly subject: string;
  /** The database that the stream has selected. */
  readonly database: number;
  readonly emptiedDocuments: EmptiedDocuments | undefined;
  readonly hasFields: boolean;
  readonly libraries: readonly string[];
  /** No key expires at the target before this time. JSON writes infinity as null. */
  readonly safeUntilMs: number | null;
}

export interface Resumption extends SavedPosition {
  readonly markerValue: string;
}

/** Identifies the database and the slots whose keys a position describes. */
export function subjectOf({ database }: Scope, { ownsSlot }: Share): string {
  const slots = Uint8Array.from({ length: SLOT_COUNT }, (_, slot) => Number(ownsSlot?.(slot) ?? true));
  return createHash('sha256').update(`${database} `).update(slots).digest('base64url');
}

/**
 * Returns the positions from which to continue an earlier import, or undefined if there was none. If it cannot be
 * continued, this throws unless `--overwrite` allows a new start.
 */
export async function planResumption(
  job: Job,
  options: ReplayOptions & { readonly resume?: boolean },
  topology: Topology,
): Promise<Resumption[] | undefined> {
  if (options.overwrite === true && options.resume !== true) return undefined;
  return Connection.use(job.server, job, async (target) => {
    const scope = await Scope.open(target, options);
    if ((await target.call(['EXISTS', FIRST_MARKER], scope.markerPlace)) === 0) return undefined;
    const clients = await target.reply(['CLIENT', 'LIST', 'NAME', importClientName(scope.markerPlace)]);
    if (options.resume !== true && !(clients instanceof RespError) && textOf(clients) !== '') {
      throw target.failure(
        'another import is connected; --resume takes its copy over, and --overwrite deletes the keys',
      );
    }
    const found = await findResumptions(job, target, scope, topology);
    if (typeof found !== 'string') return found;
    const problem = `earlier import cannot be resumed, because ${found}`;
    if (options.overwrite !== true) throw new ToolError(`the ${problem}; --overwrite deletes the keys`);
    job.reporter.warn(`The ${problem}. Starting again from a new snapshot.`);
    return undefined;
  });
}

/** Makes this run responsible for what the earlier one has left in the target. */
export function inherit({ hold, markers, libraryNames }: ReplayTarget, resumptions: readonly Resumption[]): void {
  for (const [index, { hasFields, libraries }] of resumptions.entries()) {
    markers.add(`${MARKER_PREFIX}${index}`);
    hold.hasKeys = true;
    hold.hasFields ||= hasFields;
    for (const name of libraries) libraryNames.add(name);
  }
}

/** Returns the position of each share, or the reason why the import cannot resume. It changes nothing. */
async function findResumptions(
  job: Job,
  target: Connection,
  scope: Scope,
  topology: Topology,
): Promise<Resumption[] | string> {
  const found: Resumption[] = [];
  for (const share of topology.shares) {
    const reply = await target.reply(['GET', `${MARKER_PREFIX}${share.index}`], scope.markerPlace);
    if (reply instanceof RespError) throw target.failure(`cannot read the position: ${reply.message}`);
    const markerValue = reply === null ? '' : textOf(reply);
    const saved = parse(noteOf(markerValue));
    if (saved === undefined) return 'it has recorded no position';
    if (saved.subject !== subjectOf(scope, share)) return 'it copied other databases or slots';
    if (mayHavePassed(saved.safeUntilMs ?? Infinity)) return 'keys may have expired at the target since';
    const server = topology.primaryOf(share);
    const link = await ReplicaLink.open(server, saved, undefined, job.signal).catch((error: unknown) => {
      throw error instanceof ConnectionLost ? new ToolError(`${server.name}: ${error.message}`) : error;
    });
    link.close();
    if (link.hasSnapshot) return `${link.name} cannot continue after offset ${saved.offset}`;
    if ((link.emptiedDocuments ?? saved.emptiedDocuments) !== saved.emptiedDocuments) {
      return `${link.name} now has a JSON module with other rules`;
    }
    found.push({ ...saved, markerValue });
  }
  return found;
}

function parse(note: string): SavedPosition | undefined {
  try {
    const saved = JSON.parse(note) as SavedPosition;
    const hasNumbers = [saved.offset, saved.database].every(Number.isSafeInteger);
    return hasNumbers && typeof saved.replicationId === 'string' && Array.isArray(saved.libraries) ? saved : undefined;
  } catch {
    return undefined;
  }
}
