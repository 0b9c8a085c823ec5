/** The fields of a body that carries the arguments of a command. */
import { bytesOf } from '../batch/batch-text.js';
import { invalidField } from '../problems/problem.js';
import { having, list, type Schema, text, type TextEncoding } from '../http/schema.js';
import { allowing } from '../http/validation.js';

const MAX_ARGUMENTS = 1000;

interface ArgumentsBody {
  readonly arguments: readonly string[];
  readonly encoding?: TextEncoding | null;
}

export function argumentList(item: string, description: string): Schema<readonly string[]> {
  const words = having(list(text(item), description), { minItems: 1, maxItems: MAX_ARGUMENTS });
  return allowing(`a list of 1 to ${MAX_ARGUMENTS} texts`, words);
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
