/** The fields of a body that carries the arguments of a command. */
import { ArrayMaxSize, ArrayMinSize, IsArray, IsString } from '#libs/server/validation';
import { TEXT_ENCODINGS, type TextEncoding } from '../batch/batch-entries.js';
import { bytesOf } from '../batch/batch-text.js';
import { invalidField } from '../problems/problem.js';
import { OptionalChoice } from '../http/optional-fields.js';

export const MAX_ARGUMENTS = 1000;

const ARGUMENTS = { message: `a list of 1 to ${MAX_ARGUMENTS} texts` };

export class ArgumentsBody {
  @IsArray(ARGUMENTS)
  @ArrayMinSize(1, ARGUMENTS)
  @ArrayMaxSize(MAX_ARGUMENTS, ARGUMENTS)
  @IsString({ ...ARGUMENTS, each: true })
  arguments!: string[];

  @OptionalChoice(TEXT_ENCODINGS)
  encoding?: TextEncoding | null;
}

/** Throws a 400 if an argument does not match the encoding. */
export function decodedArguments(body: ArgumentsBody): Uint8Array[] {
  return body.arguments.map((text, index) => decodedField(`arguments[${index}]`, text, body));
}

export function decodedField(field: string, text: string, body: Pick<ArgumentsBody, 'encoding'>): Uint8Array {
  const encoding = body.encoding ?? 'utf8';
  const bytes = bytesOf(text, encoding);
  if (bytes === undefined) throw invalidField(field, text, `valid ${encoding}`);
  return bytes;
}
