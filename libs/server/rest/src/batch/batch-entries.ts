import { ArrayMaxSize, ArrayMinSize, IsArray, IsInt, IsOptional, IsString, Max, Min } from '#libs/server/validation';
import { REST_BOUNDS } from '../rest-options.js';
import { OptionalChoice } from '../http/optional-fields.js';

/** The encodings of bytes in JSON. */
export const TEXT_ENCODINGS = ['utf8', 'base64'] as const;
export type TextEncoding = (typeof TEXT_ENCODINGS)[number];

const ENTRY_COUNT = { message: `a list of 1 to ${REST_BOUNDS.maxBatchEntries} entries` };
const TTL = { message: `an integer from 1 to ${REST_BOUNDS.maxTtlMs}` };

/** Body of every batch. The entries are checked one by one, each against the class of its batch. */
export class BatchBody {
  @IsArray(ENTRY_COUNT)
  @ArrayMinSize(1, ENTRY_COUNT)
  @ArrayMaxSize(REST_BOUNDS.maxBatchEntries, ENTRY_COUNT)
  entries!: unknown[];
}

/** An entry of batch/delete. */
export class KeyEntry {
  @IsString({ message: 'a text' })
  key!: string;

  @OptionalChoice(TEXT_ENCODINGS)
  key_encoding?: TextEncoding;
}

/** An entry of batch/get. `encoding` is the requested encoding of the value. */
export class GetEntry extends KeyEntry {
  @OptionalChoice(TEXT_ENCODINGS)
  encoding?: TextEncoding;
}

/** An entry of batch/set. `encoding` is the encoding of `value`. */
export class SetEntry extends GetEntry {
  @IsString({ message: 'a text' })
  value!: string;

  @IsOptional()
  @IsInt(TTL)
  @Min(1, TTL)
  @Max(REST_BOUNDS.maxTtlMs, TTL)
  ttl_ms?: number;
}
