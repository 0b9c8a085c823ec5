/** What all JSON commands share: their row's defaults, and how they open a document and store its changes. */
import { ByteWriter, errorText } from '#libs/foundation/kernel';
import type { Collection, Mutation } from '../context/collections.js';
import { dropReply } from '../context/replies.js';
import { KEEP_TTL, type StorageContext } from '../context/storage-context.js';
import { defineModuleCommand } from '../module-types/module-type.js';
import { type CommandRow, ONE_KEY } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { type JsonNode, rootOf } from './document/node.js';
import { Pages } from './document/pages.js';
import { JSON_IDENTITY, JSON_TYPE } from './json-type.js';
import { resetSteps } from './value/steps.js';
import { JsonError } from './value/json-error.js';
import { resetScratch } from './value/span.js';

type JsonRow = Pick<CommandRow, 'id' | 'name' | 'arity' | 'summary' | 'complexity' | 'arguments'> &
  Partial<Pick<StorageCommand, 'keys' | 'keyAccess' | 'differences' | 'crossPartition' | 'dependsOnlyOnValue'>> & {
    /** Writes the reply, or throws JsonError. */
    readonly run: (context: StorageContext) => void;
  };

/** The complexity of a command that finds values and does little with each. */
export const PER_MATCH = 'O(log N) for each name or index of the path, where N is the size of the container.';
const SHARED = { route: 'key', keys: ONE_KEY, since: '8.0.0' } as const;

export function defineJsonRead({ run, ...row }: JsonRow): StorageCommand {
  return defineModuleCommand(JSON_IDENTITY, {
    ...SHARED,
    flags: ['readonly'],
    keyAccess: [['RO', 'access']],
    ...row,
    execute: (context) => execute(context, run),
  });
}

/** `event` is the keyspace notification, by default the command's name. A removal runs in a full store too. */
export function defineJsonWrite({
  run,
  event,
  isRemoval = false,
  ...row
}: JsonRow & { readonly event?: string; readonly isRemoval?: boolean }): StorageCommand {
  return defineModuleCommand(JSON_IDENTITY, {
    ...SHARED,
    flags: isRemoval ? ['write'] : ['write', 'denyoom'],
    keyAccess: [['RW', 'access', 'update']],
    notifications: { stored: event ?? row.name },
    ...row,
    execute: (context) => execute(context, run),
  });
}

function execute(context: StorageContext, run: JsonRow['run']): Outcome {
  const { reply } = context;
  const replyAt = reply.length;
  resetScratch();
  resetSteps();
  try {
    run(context);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    dropReply(reply, replyAt, reply.length);
    reply.error(error.message);
  }
  return 'done';
}

/** Returns the root of the document in a key argument, or undefined if the key does not exist. */
export function readDocument({ keyspace }: StorageContext, keyIndex = 1): JsonNode | undefined {
  return rootIn(checked(keyspace.readCollection(keyIndex, JSON_TYPE)));
}

export function rootIn(elements: Collection): JsonNode | undefined {
  return elements.count === 0 ? undefined : rootOf(new Pages(elements, 0));
}

export function openForWrite({ keyspace, limits }: StorageContext, keyIndex = 1): Pages {
  const edits = keyspace.hasCompleteFeed() ? new ByteWriter() : undefined;
  return new Pages(checked(keyspace.writeCollection(keyIndex, JSON_TYPE)), limits.maxValueBytes, edits);
}

/** Opens key 1 for a write. It must exist. */
export function rootForWrite(context: StorageContext): JsonNode {
  const pages = openForWrite(context);
  if (!pages.exists) throw noSuchKey();
  return rootOf(pages);
}

export function noSuchKey(): JsonError {
  return new JsonError("ERR could not perform this operation on a key that doesn't exist");
}

export function mutationOf({ keyspace }: StorageContext, pages: Pages, keyIndex: number): Mutation {
  const mutation = pages.isReplaced
    ? keyspace.replacement(keyIndex, JSON_TYPE, KEEP_TTL)
    : keyspace.mutation(keyIndex, JSON_TYPE);
  pages.writeTo(mutation);
  return mutation;
}

/** Stores the changes to key 1. Write the reply first: it is discarded if the store lacks memory. */
export function commit(context: StorageContext, pages: Pages, isRemoval = false): void {
  if (!pages.hasChanged) return;
  const mutation = mutationOf(context, pages, 1);
  if (isRemoval) mutation.assumeNoGrowth();
  context.keyspace.mutate(mutation);
}

function checked(elements: Collection | undefined): Collection {
  if (elements === undefined) throw new JsonError(errorText('WRONG_TYPE'));
  return elements;
}
