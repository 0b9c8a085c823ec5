/**
 * A module type is a type that Redis gets from a module, such as a Bloom filter. Its value is an ordered map, as a stream
 * is, so storage, replication and repair handle it without knowing the type. Its commands give the elements a meaning.
 */
import { type Feature, levelError } from '#libs/control/cluster';
import { assert } from '#libs/foundation/kernel';
import type { ByteStrings, ModuleFormat } from '#libs/protocol/rdb';
import { type ModuleTypeCode, type Mutation, type OrderedElements, STREAM_TYPE } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Command, StorageCommand } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

const MAX_TYPE_NUMBER = 15;
const CODES_PER_NUMBER = 8;

/** What a type's own commands need to know about it. */
export interface ModuleIdentity {
  readonly type: ModuleTypeCode;
  /** The ACL category of its commands. */
  readonly category: string;
  /** For a type that the previous release lacks. Its commands and RESTORE refuse it until the cluster has this feature. */
  readonly feature?: Feature;
}

/** A row of the registry. */
export interface ModuleType extends ModuleIdentity {
  /** The Redis module that has the type, for MODULE LIST. */
  readonly module: { readonly name: string; readonly version: number };
  readonly commands: readonly Command[];
  readonly format: ModuleFormat;
  /** Serializes a value for DUMP and for backups. */
  save(elements: OrderedElements): ByteStrings;
  /** Adds the elements of a serialized value to a replacement. Returns the text of an error if the strings are invalid. */
  load(strings: ByteStrings, mutation: Mutation, context: StorageContext): string | undefined;
}

/** Returns the code of the type with a number from 1 to 15. Entries store the number, so never change or reuse one. */
export function moduleTypeCode(number: number): ModuleTypeCode {
  assert(
    Number.isInteger(number) && number >= 1 && number <= MAX_TYPE_NUMBER,
    'the number of a module type is out of range',
  );
  return (STREAM_TYPE + CODES_PER_NUMBER * number) as ModuleTypeCode;
}

type StorageRow = Parameters<typeof defineStorageCommand>[0];
type WithoutGroup<Row> = Row extends unknown ? Omit<Row, 'group'> : never;

/** Defines a command of a module type. */
export function defineModuleCommand(
  { category, feature }: ModuleIdentity,
  row: WithoutGroup<StorageRow>,
): StorageCommand {
  const command = { ...row, group: 'module', categories: [...(row.categories ?? []), category] } as const;
  if (feature === undefined) return defineStorageCommand(command);
  const name = row.name.toUpperCase();
  return defineStorageCommand({
    ...command,
    execute(context) {
      const error = levelError(name, feature, context.featureLevel);
      return error === undefined ? row.execute(context) : failWith(context, error);
    },
  });
}
