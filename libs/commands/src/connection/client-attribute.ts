import type { Request } from '../arguments/request.js';

const FIRST_PRINTABLE = 0x21;
const LAST_PRINTABLE = 0x7e;
const MAX_ATTRIBUTE_BYTES = 1024;

/** Returns the error for an argument that cannot be in a line of CLIENT LIST. `subject` begins the message. */
export function attributeError(request: Request, index: number, subject = 'Client names'): string | undefined {
  const { buffer, offsets, lengths } = request;
  if (lengths[index] > MAX_ATTRIBUTE_BYTES) return `ERR ${subject} cannot exceed ${MAX_ATTRIBUTE_BYTES} bytes.`;
  for (let i = offsets[index]; i < offsets[index] + lengths[index]; i++) {
    if (buffer[i] < FIRST_PRINTABLE || buffer[i] > LAST_PRINTABLE)
      return `ERR ${subject} cannot contain spaces, newlines or special characters.`;
  }
  return undefined;
}
