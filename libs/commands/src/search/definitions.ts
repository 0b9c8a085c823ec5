import { sha256 } from '@noble/hashes/sha2.js';
import type { TableIndex } from '#libs/control/cluster';
import { parseSchema, type Schema } from '#libs/data/search';
import { hexText, utf8Bytes } from '#libs/foundation/kernel';

export interface IndexDefinition extends TableIndex {
  readonly schema: Schema;
  /** Equal definitions give equal contents, so nodes and gateways compare only this. */
  readonly fingerprint: string;
}

const FINGERPRINT_BYTES = 16;
const parsed = new WeakMap<TableIndex, IndexDefinition>();

/** Returns undefined unless the index is temporary. Most other definitions are not even parsed. */
export function maxIdleMsOf(index: TableIndex): number | undefined {
  const mayBeTemporary = index.definition.some((word) => word.toUpperCase() === 'TEMPORARY');
  return mayBeTemporary ? definitionOf(index).schema.maxIdleMs : undefined;
}

/** Throws SearchError if the definition is invalid. */
export function definitionOf(index: TableIndex): IndexDefinition {
  if (!parsed.has(index)) {
    const fingerprint = hexText(sha256(utf8Bytes(JSON.stringify(index.definition))).subarray(0, FINGERPRINT_BYTES));
    parsed.set(index, { ...index, schema: parseSchema(index.definition), fingerprint });
  }
  return parsed.get(index)!;
}
