/** IFEQ, IFNE, IFDEQ and IFDNE: the conditions of SET and DELEX on the current value or its digest. */
import { equalBytes } from '#libs/foundation/kernel';
import { argumentIs, type Request } from '../arguments/request.js';
import { NO_DIGESTS, type StorageContext } from '../context/storage-context.js';
import type { ArgumentDoc } from '../table/command-row.js';
import { bytesOf, type StringValue } from './string-value.js';

export interface Comparison {
  readonly word: string;
  readonly usesDigest: boolean;
  readonly wantsEqual: boolean;
}

const COMPARISONS: readonly Comparison[] = [
  { word: 'ifeq', usesDigest: false, wantsEqual: true },
  { word: 'ifne', usesDigest: false, wantsEqual: false },
  { word: 'ifdeq', usesDigest: true, wantsEqual: true },
  { word: 'ifdne', usesDigest: true, wantsEqual: false },
];
const DIGEST_CHARS = 16;

export const COMPARISON_ARGUMENTS: readonly ArgumentDoc[] = COMPARISONS.map(({ word, usesDigest }) => ({
  name: `${word}-${usesDigest ? 'digest' : 'value'}`,
  type: 'string',
  token: word.toUpperCase(),
  since: '8.4.0',
}));

export function comparisonAt(request: Request, index: number): Comparison | undefined {
  for (const comparison of COMPARISONS) if (argumentIs(request, index, comparison.word)) return comparison;
  return undefined;
}

/** Compares a value with argument `index`. Returns whether the condition holds, or an error text. */
export function compare(
  { request, digests }: StorageContext,
  { usesDigest, wantsEqual }: Comparison,
  index: number,
  value: StringValue,
): boolean | string {
  if (!usesDigest) return equalsArgument(value, request, index) === wantsEqual;
  if (request.lengths[index] !== DIGEST_CHARS) return `ERR must be exactly ${DIGEST_CHARS} hexadecimal characters`;
  return digests === undefined ? NO_DIGESTS : argumentIs(request, index, digests.xxh3(bytesOf(value))) === wantsEqual;
}

export function equalsArgument(value: StringValue, { buffer, offsets, lengths }: Request, index: number): boolean {
  const { valueOffset, valueLength } = value;
  return valueLength === lengths[index] && equalBytes(value.buffer, valueOffset, buffer, offsets[index], valueLength);
}
