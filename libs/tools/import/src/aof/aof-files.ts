/** Finds and opens the files of an append-only file: one file, or the parts that the manifest of an `appendonlydir` lists. */
import { type FileHandle, open, readdir, readFile, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ToolError } from '#libs/tools/client';
import { commandsOffset, type OpenFile } from '#libs/tools/keys';

const MAX_MANIFEST_BYTES = 1024 * 1024;
/** Enough for the auxiliary fields at the start of an RDB file. */
const HEAD_BYTES = 512;
const COMMANDS_START = /^(?:\*\d|#TS:)/;
/** The last is the start of an RDB file that Valkey has compressed as a whole. */
const SNAPSHOT_START = /^(?:REDIS|VALKEY|VCS)/;
/** The auxiliary field, with the integer 1, that marks an RDB file as the start of an append-only file. */
const AOF_MARKS = ['aof-base\xc0\x01', 'aof-preamble\xc0\x01'];
const PART_NAME = /\.\d+\.(?:base\.rdb|base\.aof|incr\.aof)$/;

/** `snapshotBytes` is the length of the RDB file at the start, or 0 if there is none. */
export type AofFile = OpenFile & { readonly snapshotBytes: number };

/** Whether the path is a folder, a manifest, or a file with commands. */
export async function isAppendOnly(path: string): Promise<boolean> {
  const status = await stat(path).catch(() => undefined);
  if (status === undefined || !status.isFile()) return status?.isDirectory() === true;
  if (path.endsWith('.manifest')) return true;
  if (path.endsWith('.base.rdb')) return false;
  const handle = await open(path);
  try {
    const head = await headOf(handle);
    if (COMMANDS_START.test(head)) return true;
    if (!AOF_MARKS.some((mark) => head.includes(mark))) return false;
    return (await commandsOffset({ path, handle, bytes: status.size })) < status.size;
  } finally {
    await handle.close();
  }
}

/** All files are opened before any is read, because a running server deletes them when it rewrites its log. */
export async function openAofFiles(path: string): Promise<AofFile[]> {
  const files: OpenFile[] = [];
  try {
    for (const part of await partsOf(path)) {
      const handle = await open(part);
      files.push({ path: part, handle, bytes: (await handle.stat()).size });
    }
    const hasSnapshot = files.length > 0 && SNAPSHOT_START.test(await headOf(files[0].handle));
    const snapshotBytes = hasSnapshot ? await commandsOffset(files[0]) : 0;
    return files.map((file, i) => ({ ...file, snapshotBytes: i === 0 ? snapshotBytes : 0 }));
  } catch (error) {
    await Promise.all(files.map(({ handle }) => handle.close()));
    throw error;
  }
}

async function headOf(handle: FileHandle): Promise<string> {
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
  return buffer.toString('latin1', 0, bytesRead);
}

async function partsOf(path: string): Promise<string[]> {
  if (path.endsWith('.manifest')) return readManifest(path);
  if (!(await stat(path)).isDirectory()) {
    if (PART_NAME.test(path)) throw new ToolError(`${path} is only a part of an append-only file; name its folder`);
    return [path];
  }
  const manifests = (await readdir(path)).filter((name) => name.endsWith('.manifest') && !name.startsWith('temp-'));
  if (manifests.length === 1) return readManifest(join(path, manifests[0]));
  throw new ToolError(
    manifests.length === 0
      ? `${path} is a folder without the *.manifest file of an appendonlydir`
      : `${path} has several manifests; name one of them: ${manifests.join(', ')}`,
  );
}

/** A line is a list of names and values, such as `file appendonly.aof.1.incr.aof seq 1 type i`. */
async function readManifest(path: string): Promise<string[]> {
  if ((await stat(path)).size > MAX_MANIFEST_BYTES) throw new ToolError(`${path} is too large for a manifest`);
  const parts: Record<string, string[] | undefined> = { b: [], i: [], h: [] };
  for (const [index, line] of (await readFile(path, 'latin1')).split('\n').entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    const words = (line.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? []).map(unquoted);
    const field = (name: string): string => words.find((_, i) => i % 2 === 1 && words[i - 1] === name) ?? '';
    const [name, type] = [field('file'), field('type')];
    if (name === '' || name !== basename(name) || !/^[bih]$/.test(type)) {
      throw new ToolError(`${path}: line ${index + 1} does not describe a file of an appendonlydir`);
    }
    parts[type]!.push(join(dirname(path), name));
  }
  // Files of the type h are history that the base has replaced.
  const { b: bases = [], i: increments = [] } = parts;
  if (bases.length > 1 || bases.length + increments.length === 0) {
    throw new ToolError(`${path} must list at least one file, and at most one base`);
  }
  return [...bases, ...increments];
}

function unquoted(word: string): string {
  const unescaped = (_: string, hex: string | undefined, char: string): string =>
    hex === undefined ? char : String.fromCharCode(Number.parseInt(hex, 16));
  const bytes = word.startsWith('"') ? word.slice(1, -1).replace(/\\(?:x([0-9a-f]{2})|(.))/g, unescaped) : word;
  return Buffer.from(bytes, 'latin1').toString();
}
