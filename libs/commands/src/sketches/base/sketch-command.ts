/** Defines the commands of sketches. It opens the key, runs the handler, and stores all of its changes or none. */
import { errorText } from '#libs/foundation/kernel';
import { ITEMS } from '../../bloom/bloom-type.js';
import { KEEP_TTL, type StorageContext } from '../../context/storage-context.js';
import { storingIn } from '../../cross-partition/import-keys.js';
import type { ModuleIdentity } from '../../module-types/module-type.js';
import { argumentsOf, defineRefusingCommand, refuse } from '../../module-types/refusing-command.js';
import { KEY, KEYS } from '../../table/argument-docs.js';
import { numkeysArgument } from '../../table/command-keys.js';
import { type CommandRow, countedKeys, ONE_KEY } from '../../table/command-row.js';
import type { StorageCommand } from '../../table/command.js';
import { MAX_COMMAND_BYTES, type Sketch, TOO_MUCH_WORK } from './sketch.js';

export const WRONG_TYPE = errorText('WRONG_TYPE');

/** The error for each state of the key that a command refuses. A key of another type that is not refused counts as missing. */
export interface Refusals {
  readonly missing?: string;
  readonly existing?: string;
  readonly otherType?: string;
}

export interface SketchKind extends ModuleIdentity {
  readonly sketch: Sketch;
  /** The error of most commands for a missing key. */
  readonly notFound: string;
  /** The reply of TYPE, and the name in a serialized value. */
  readonly typeName: string;
  readonly name: string;
  /** For a type whose values can exceed one payload: the prefix, first id and origin of SCANDUMP and LOADCHUNK. */
  readonly chunks?: { readonly prefix: string; readonly firstId: number; readonly since: string };
}

const EFFECTS = {
  read: { flags: ['readonly'], access: ['RO', 'access'] },
  create: { flags: ['write', 'denyoom'], access: ['RW', 'insert'] },
  update: { flags: ['write', 'denyoom'], access: ['RW', 'access', 'update'] },
  /** A full store accepts it. */
  shrink: { flags: ['write'], access: ['RW', 'access', 'delete'] },
  /** `destination numkeys source [source ...]` */
  merge: { flags: ['write', 'denyoom', 'movablekeys'], access: ['RW', 'access', 'update'] },
} as const;
const SOURCES = [...argumentsOf('integer', 'numkeys'), { ...KEYS, name: 'source', keySpec: 1 }];

export interface SketchRow extends Pick<CommandRow, 'id' | 'name' | 'summary' | 'complexity' | 'differences'> {
  readonly effect: keyof typeof EFFECTS;
  readonly isFast?: true;
  /** The arguments after the keys. */
  readonly arguments?: CommandRow['arguments'];
  /** By default, the key must be a sketch of the type. */
  readonly refuses?: Refusals;
  readonly since?: string;
  /** Replies, and changes the open sketch. A refusal discards both. */
  readonly run: (context: StorageContext, kind: SketchKind) => void;
}

/** The fields of a command that creates a sketch. */
export const CREATES = { effect: 'create', isFast: true, complexity: 'O(1)' } as const;
/** The fields of a command that reads only the header. */
export const OF_HEADER = { effect: 'read', isFast: true, complexity: 'O(1)' } as const;

/** The fields of a command that replies with one element for each item. */
export function perItem(
  effect: SketchRow['effect'],
  replyTo: (context: StorageContext, index: number) => void,
): Pick<SketchRow, 'effect' | 'arguments' | 'run'> {
  function run(context: StorageContext): void {
    context.reply.arrayHeader(context.request.count - 2);
    for (let index = 2; index < context.request.count; index++) replyTo(context, index);
  }
  return { effect, arguments: [ITEMS], run };
}

export function defineSketchCommand(kind: SketchKind, row: SketchRow): StorageCommand {
  const { effect, isFast, run, refuses = { missing: kind.notFound, otherType: WRONG_TYPE }, ...fields } = row;
  const { type, sketch } = kind;
  const { flags, access } = EFFECTS[effect];
  const isWrite = effect !== 'read';
  const isMerge = effect === 'merge';

  function execute(context: StorageContext): void {
    const { keyspace } = context;
    const elements = isWrite ? keyspace.writeCollection(1, type) : keyspace.readCollection(1, type);
    const exists = elements !== undefined && elements.count > 0;
    const refusal = exists ? refuses.existing : elements === undefined ? refuses.otherType : refuses.missing;
    if (refusal !== undefined) refuse(refusal);
    sketch.open(elements, isWrite);
    run(context, kind);
    if (!isWrite) return;
    const mutation = exists && !sketch.exists ? keyspace.replacement(1, type, KEEP_TTL) : keyspace.mutation(1, type);
    if (effect === 'shrink') mutation.assumeNoGrowth();
    sketch.store(mutation);
    keyspace.mutate(mutation);
  }

  return defineRefusingCommand(kind, {
    ...fields,
    route: 'key',
    flags: isFast ? [...flags, 'fast'] : flags,
    keys: isMerge ? countedKeys(2, ONE_KEY) : ONE_KEY,
    keyAccess: isMerge ? [access, ['RO', 'access']] : [access],
    ...(isMerge && { crossPartition: storingIn(1) }),
    arguments: [KEY, ...(isMerge ? SOURCES : []), ...(row.arguments ?? [])],
    execute,
  });
}

/** Opens each source of a merge in `source`, and yields the index of its argument. */
export function* sourcesOf({ keyspace, request }: StorageContext, kind: SketchKind, source: Sketch): Generator<number> {
  const end = 3 + (numkeysArgument(request, 2) ?? 0);
  for (let index = 3, bytes = 0; index < end; index++) {
    const elements = keyspace.readCollection(index, kind.type) ?? refuse(WRONG_TYPE);
    if (elements.count === 0) refuse(kind.notFound);
    source.open(elements, false);
    bytes += elements.count * source.pageBytes;
    if (bytes > MAX_COMMAND_BYTES) refuse(TOO_MUCH_WORK);
    yield index;
  }
}
