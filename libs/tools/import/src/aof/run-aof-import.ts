/**
 * `hypercache import` of an append-only file, or of those of several primaries. All files are checked first, so that damaged
 * ones import nothing.
 */
import { SLOT_COUNT } from '#libs/foundation/kernel';
import { CommandStreamReader, RdbError, type StreamCommand } from '#libs/protocol/rdb';
import { counted, ToolError } from '#libs/tools/client';
import type { Job, RdbSource } from '#libs/tools/keys';
import { type ReplayOptions, ReplayTarget } from '../replay/replay-target.js';
import { Replayer } from '../replay/replayer.js';
import { type Share, slotOf, slotsOfCommand } from '../replay/share.js';
import { openSnapshot } from '../replay/snapshot.js';
import { type AofFile, openAofFiles } from './aof-files.js';
import { withKeysAside } from './keys-aside.js';

const CHUNK_BYTES = 1024 * 1024;

/** The append-only file of one server. */
interface History {
  readonly path: string;
  readonly files: readonly AofFile[];
}

interface CheckedHistory extends History {
  readonly snapshot: RdbSource | undefined;
  /** The first history has the whole target. A later one has the slots that it touches. */
  readonly share: Share;
}

export async function runAofImport(job: Job, paths: readonly string[], options: ReplayOptions): Promise<void> {
  const summaries = await ReplayTarget.run(job, options, async (target) => {
    const histories: History[] = [];
    try {
      for (const path of paths) histories.push({ path, files: await openAofFiles(path) });
      return await importAll(job, target, histories);
    } finally {
      await Promise.all(histories.flatMap(({ files }) => files).map(({ handle }) => handle.close()));
    }
  });
  for (const summary of summaries) job.reporter.result(summary);
}

async function importAll(job: Job, target: ReplayTarget, histories: readonly History[]): Promise<string[]> {
  const checked: CheckedHistory[] = [];
  for (const [index, history] of histories.entries()) checked.push(await check(job, target, history, index));
  for (const { snapshot } of checked) target.checkPolicy(snapshot?.policy);
  const summaries: string[] = [];
  for (const history of checked) {
    const { path, share } = history;
    const { ownsSlot } = share;
    const run = (): Promise<string> => replay(job, target, history);
    const counts = await (ownsSlot === undefined ? run() : withKeysAside(job, target, { path, ownsSlot }, run));
    summaries.push(`Imported ${counts}${checked.length > 1 ? ` from ${path}` : ''}.`);
  }
  return summaries;
}

async function check(job: Job, target: ReplayTarget, history: History, index: number): Promise<CheckedHistory> {
  const { path, files } = history;
  const base = { ...files[0], bytes: files[0].snapshotBytes };
  const snapshot = base.bytes === 0 ? undefined : await openSnapshot(base, target, job.signal, job.reporter);
  // `placeOf` throws for a database that the target lacks.
  for (const { place } of snapshot?.sizes ?? []) target.scope.placeOf(place.database);
  const touched = new Uint8Array(SLOT_COUNT);
  const visit = (command: StreamCommand): void => {
    target.scope.placeOf(command.database);
    if (index === 0) return;
    if (command.name === 'SWAPDB')
      throw new ToolError(`${path} has SWAPDB, which would move the keys of earlier files`);
    for (const slot of slotsOfCommand(command)) touched[slot] = 1;
  };
  for (const file of files) await checkCommands(job, file, file === files.at(-1), visit);
  if (index === 0) return { ...history, snapshot, share: { index } };
  for await (const { keys } of snapshot?.batches() ?? []) {
    job.signal.throwIfAborted();
    for (const { key } of keys) touched[slotOf(key)] = 1;
  }
  return { ...history, snapshot, share: { index, ownsSlot: (slot) => touched[slot] === 1 } };
}

async function replay(job: Job, target: ReplayTarget, { files, snapshot, share }: CheckedHistory): Promise<string> {
  const replayer = await Replayer.open(job, target, share);
  try {
    const keys = await replayer.load(snapshot, job.signal);
    for (const file of files) {
      await replayer.replay(new CommandStreamReader(file.snapshotBytes), chunksOf(file), (offset) =>
        job.reporter.status(`Replaying ${file.path}: ${Math.floor((100 * offset) / file.bytes)} %`),
      );
    }
    await replayer.confirm();
    return `${keys} and ${counted(replayer.commands, 'later command')}`;
  } finally {
    replayer.close();
  }
}

/** Like Redis, this accepts an incomplete command or transaction only at the end of the last file. */
export async function checkCommands(
  { signal, reporter }: Job,
  file: AofFile,
  isLast: boolean,
  visit: (command: StreamCommand) => void,
): Promise<void> {
  const reader = new CommandStreamReader(file.snapshotBytes);
  try {
    for await (const chunk of chunksOf(file)) {
      signal.throwIfAborted();
      reader.push(chunk);
      for (let unit; (unit = reader.next()) !== undefined;) for (const command of unit) visit(command);
    }
  } catch (error) {
    if (!(error instanceof RdbError)) throw error;
    throw new ToolError(`${file.path}: at offset ${reader.offset}: ${error.message}`);
  }
  if (!reader.isInsideUnit) return;
  const problem = `${file.path} ends inside the command or transaction at offset ${reader.completeOffset}`;
  if (!isLast) throw new ToolError(problem);
  reporter.warn(`${problem}; its ${counted(file.bytes - reader.completeOffset, 'byte')} are left out.`);
}

async function* chunksOf({ path, handle, bytes, snapshotBytes }: AofFile): AsyncGenerator<Uint8Array> {
  for (let at = snapshotBytes; at < bytes;) {
    const length = Math.min(CHUNK_BYTES, bytes - at);
    const { buffer, bytesRead } = await handle.read(new Uint8Array(length), 0, length, at);
    if (bytesRead === 0) throw new ToolError(`${path}: at offset ${at}: the file has become shorter`);
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
