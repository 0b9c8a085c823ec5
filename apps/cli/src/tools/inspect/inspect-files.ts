/** `hypercache inspect folder`, `log`, `checkpoint` and `raft`: chooses the files that a path stands for. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { ErasedKeys } from '#libs/control/cluster';
import { decodeManifest, FileNames } from '#libs/durability/event-log';
import { decodeSavedTable, LOG_FOLDER, TABLE_FILE } from '#libs/hosts/storage-host';
import { ToolError } from '#libs/tools/client';
import type { DecodeOptions } from '../event-lines.js';
import type { Printer } from '../printer.js';
import { tableFields } from '../raft-lines.js';
import { FileReport, ifReadable } from './file-report.js';
import { LogFiles } from './log-files.js';
import { type ListedFile, listLog } from './log-listing.js';
import { inspectRaft } from './raft-files.js';

export type InspectedPart = 'folder' | 'log' | 'checkpoint' | 'raft';

export interface InspectOptions {
  readonly part: InspectedPart;
  readonly path: string;
  readonly showsValues: boolean;
}

const CONTENTS = { folder: 'data files', log: 'log segments', checkpoint: 'checkpoints', raft: 'Raft log' } as const;

/** Throws ToolError after the output if a file is damaged, or if the path holds nothing to inspect. */
export async function inspectFiles(options: InspectOptions, printer: Printer): Promise<void> {
  const { part, path } = options;
  const report = new FileReport(printer, part !== 'folder');
  if (statSync(path).isDirectory()) {
    if (part === 'folder') inspectSmallFiles(path, report);
    if (part !== 'raft') await inspectLog(options, report);
    if (part === 'folder' || part === 'raft') await inspectRaft(path, report);
  } else if (part === 'log' || part === 'checkpoint') await inspectOneFile(options, report);
  if (report.files === 0) throw new ToolError(`${path} holds no ${CONTENTS[part]}; give the data folder of one node`);
  if (report.failures > 0)
    throw new ToolError(`${report.failures} of ${report.files} files are damaged, missing or unreadable`);
}

function inspectSmallFiles(folder: string, report: FileReport): void {
  const table = join(folder, TABLE_FILE);
  const { manifest, logFolder } = new FileNames(join(folder, LOG_FOLDER));
  if (existsSync(table)) report.addWhole('table', table, savedTableFields);
  else if (existsSync(logFolder)) report.add('table', table, { status: 'missing' });
  if (!existsSync(manifest)) return;
  report.addWhole('manifest', manifest, (bytes) => {
    // The log's id stays secret, because it seeds the checksums.
    const { checkpoint, firstSegment, durable, isClosed } = decodeManifest(bytes);
    return { checkpoint, firstSegment, durable: `${durable.segment}:${durable.bytes}`, closedCleanly: isClosed };
  });
}

/** A table that was saved below feature level 5 has neither nodes nor a version. */
function savedTableFields(bytes: Uint8Array): object {
  const table = decodeSavedTable(bytes);
  if (table === undefined) return {};
  return { ...tableFields(table), ...(table.nodes.length === 0 && { nodes: undefined, tableVersion: undefined }) };
}

async function inspectLog({ part, path, showsValues }: InspectOptions, report: FileReport): Promise<void> {
  const listing = listLog(join(path, LOG_FOLDER));
  const files = new LogFiles(listing, report, { showsValues, ...storesIn(path) });
  if (part !== 'log') {
    for (const file of listing.missingCheckpoints) report.add('checkpoint', file, { status: 'missing' });
    for (const file of listing.checkpoints) await files.checkpoint(file);
  }
  if (part !== 'checkpoint') {
    for (const file of listing.missingSegments) report.add('segment', file, { status: 'missing' });
    for (const file of listing.segments) await files.segment(file);
  }
  if (part === 'folder') for (const file of listing.setAside) report.add('file', file, { status: 'set-aside' });
}

/** A file in a data folder is judged together with its neighbours. Any other file is judged alone. */
async function inspectOneFile({ part, path, showsValues }: InspectOptions, report: FileReport): Promise<void> {
  const logFolder = dirname(dirname(resolve(path)));
  const listing = basename(logFolder) === LOG_FOLDER ? listLog(logFolder) : undefined;
  const listed = (part === 'log' ? listing?.segments : listing?.checkpoints)?.find(
    (each) => each.path === resolve(path),
  );
  const file: ListedFile = listed ?? { path, number: undefined, bytes: statSync(path).size };
  const context = listing !== undefined && listed !== undefined ? listing : { manifest: undefined, segments: [file] };
  const stores = listing === undefined ? { storeNames: new Map() } : storesIn(dirname(logFolder));
  const files = new LogFiles(context, report, { showsValues, ...stores });
  await (part === 'log' ? files.segment(file) : files.checkpoint(file));
}

/** Without a readable table, stores print as their ids. */
function storesIn(folder: string): Omit<DecodeOptions, 'showsValues'> {
  const table = ifReadable(() => decodeSavedTable(readFileSync(join(folder, TABLE_FILE))));
  return {
    storeNames: new Map(table?.stores.map(({ id, name }) => [id, name])),
    erased: new Map(table?.stores.map((store) => [store.id, new ErasedKeys(store)])),
  };
}
