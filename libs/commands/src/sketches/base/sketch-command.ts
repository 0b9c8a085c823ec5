/** Defines the commands of sketches. It opens the key, runs the handler, and stores all of its changes or none. */
import { errorText } from '#libs/foundation/kernel';
import { parseDouble } from '#libs/protocol/resp';
import type { Request } from '../../arguments/request.js';
import { ITEMS } from '../../bloom/bloom-type.js';
import { failWith } from '../../context/replies.js';
import { KEEP_TTL, type StorageContext } from '../../context/storage-context.js';
import { storingIn } from '../../cross-partition/import-keys.js';
import { defineModuleCommand, type ModuleIdentity } from '../../module-types/module-type.js';
import { argumentsOf, arityOf } from '../../module-types/row-arguments.js';
import { KEY, KEYS } from '../../table/argument-docs.js';
import { wrongArityText } from '../../table/command-errors.js';
import { numkeysArgument } from '../../table/command-keys.js';
import { type CommandRow, countedKeys, type KeyAccess, ONE_KEY } from '../../table/command-row.js';
import type { Outcome, StorageCommand } from '../../table/command.js';
import { MAX_COMMAND_BYTES, type Sketch, TOO_MUCH_WORK, TooMuchWork } from './sketch.js';

export const WRONG_TYPE = errorText('WRONG_TYPE');
/** A handler returns this for the error that names its command. */
export const WRONG_ARITY = 'wrong arity';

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

/** Replies, and changes the open sketch. Returns the text of an error to discard both. */
export type Handler = (context: StorageContext, kind: SketchKind) => string | void;

const EFFECTS = {
  read: { flags: ['readonly'], access: ['RO', 'access'] },
  create: { flags: ['write', 'denyoom'], access: ['RW', 'insert'] },
  update: { flags: ['write', 'denyoom'], access: ['RW', 'access', 'update'] },
  /** A full store accepts it. */
  shrink: { flags: ['write'], access: ['RW', 'access', 'delete'] },
  /** `destination numkeys source [source ...]` */
  merge: { flags: ['write', 'denyoom', 'movablekeys'], access: ['RW', 'access', 'update'] },
} as const;
const SOURCE_ACCESS: readonly KeyAccess[] = ['RO', 'access'];
const SOURCES = [...argumentsOf('integer', 'numkeys'), { ...KEYS, name: 'source', keySpec: 1 }];

export interface SketchRow extends Pick<CommandRow, 'id' | 'name' | 'summary' | 'complexity' | 'differences'> {
  readonly effect: keyof typeof EFFECTS;
  readonly isFast?: true;
  /** The arguments after the keys. */
  readonly arguments?: CommandRow['arguments'];
  /** By default, the key must be a sketch of the type. */
  readonly refuses?: Refusals;
  readonly since?: string;
  readonly run: Handler;
}

/** The fields of a command that creates a sketch. */
export const CREATES = { effect: 'create', isFast: true, complexity: 'O(1)' } as const;
/** The fields of a command that reads only the header. */
export const OF_HEADER = { effect: 'read', isFast: true, complexity: 'O(1)' } as const;

/** The fields of a command that replies with one element for each item. */
export function perItem(
  effect: SketchRow['effect'],
  replyTo: (context: StorageContext, index: number) => string | void,
): Pick<SketchRow, 'effect' | 'arguments' | 'run'> {
  function run(context: StorageContext): string | void {
    context.reply.arrayHeader(context.request.count - 2);
    for (let index = 2; index < context.request.count; index++) {
      const error = replyTo(context, index);
      if (typeof error === 'string') return error;
    }
  }
  return { effect, arguments: [ITEMS], run };
}

/** A write's keyspace notification has the name of its command. */
export function defineSketchCommand(kind: SketchKind, row: SketchRow): StorageCommand {
  const { effect, isFast, run, refuses = { missing: kind.notFound, otherType: WRONG_TYPE }, ...fields } = row;
  const { type, sketch } = kind;
  const { flags, access } = EFFECTS[effect];
  const isWrite = effect !== 'read';
  const isMerge = effect === 'merge';
  const speed = isFast ? (['fast'] as const) : [];
  const docs = [KEY, ...(isMerge ? SOURCES : []), ...(row.arguments ?? [])];

  const runOnKind = (context: StorageContext): string | void => run(context, kind);

  function execute(context: StorageContext): Outcome {
    const { keyspace, reply } = context;
    const elements = isWrite ? keyspace.writeCollection(1, type) : keyspace.readCollection(1, type);
    const exists = elements !== undefined && elements.count > 0;
    const refusal = exists ? refuses.existing : elements === undefined ? refuses.otherType : refuses.missing;
    if (refusal !== undefined) return failWith(context, refusal);
    sketch.open(elements, isWrite);
    const replyAt = reply.length;
    const error = withinBounds(runOnKind, context);
    if (error !== undefined) {
      reply.length = replyAt;
      return failWith(context, error === WRONG_ARITY ? wrongArityText(command) : error);
    }
    if (!isWrite) return 'done';
    const mutation = exists && !sketch.exists ? keyspace.replacement(1, type, KEEP_TTL) : keyspace.mutation(1, type);
    if (effect === 'shrink') mutation.assumeNoGrowth();
    sketch.store(mutation);
    keyspace.mutate(mutation);
    return 'done';
  }

  const command = defineModuleCommand(kind, {
    since: '8.0.0',
    ...fields,
    route: 'key',
    ...(isWrite
      ? { flags: [...flags, ...speed], notifications: { stored: row.name } }
      : { flags: ['readonly', ...speed] }),
    keys: isMerge ? countedKeys(2, ONE_KEY) : ONE_KEY,
    keyAccess: isMerge ? [access, SOURCE_ACCESS] : [access],
    ...(isMerge && { crossPartition: storingIn(1) }),
    arity: arityOf(docs),
    arguments: docs,
    execute,
  });
  return command;
}

/** Returns the result of `run`, or an error if it has reached a bound on its work. */
export function withinBounds<Input>(run: (input: Input) => string | void, input: Input): string | undefined {
  try {
    return run(input) ?? undefined;
  } catch (error) {
    if (error instanceof TooMuchWork) return error.message;
    throw error;
  }
}

/** Opens each source of a merge in the kind's sketch, and visits its argument. Stops at the first error, and returns it. */
export function forEachSource(
  { keyspace, request }: StorageContext,
  { type, sketch, notFound }: SketchKind,
  visit: (index: number) => string | void,
): string | undefined {
  const end = 3 + (numkeysArgument(request, 2) ?? 0);
  for (let index = 3, bytes = 0; index < end; index++) {
    const elements = keyspace.readCollection(index, type);
    if (elements === undefined) return WRONG_TYPE;
    if (elements.count === 0) return notFound;
    sketch.open(elements, false);
    bytes += elements.count * sketch.pageBytes;
    const error = bytes > MAX_COMMAND_BYTES ? TOO_MUCH_WORK : visit(index);
    if (typeof error === 'string') return error;
  }
  return undefined;
}

/** Returns NaN for an argument that is not a number. */
export function doubleArgument({ buffer, offsets, lengths }: Request, index: number): number {
  return parseDouble(buffer, offsets[index], lengths[index]) ?? NaN;
}
