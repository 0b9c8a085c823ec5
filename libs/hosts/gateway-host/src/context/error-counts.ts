import { latin1Text } from '#libs/foundation/kernel';

/** The limit on distinct codes, as in Redis. Errors with further codes count only towards the total. */
const MAX_CODES = 128;
const MAX_CODE_BYTES = 32;
const SPACE = 0x20;

/** Counts error replies by their first word, for INFO errorstats. Only the first error with a code allocates. */
export class ErrorCounts {
  total = 0;
  private readonly known: { readonly code: string; count: number }[] = [];

  /** Counts the error reply that starts, with its `-`, at `offset`. */
  add(buffer: Uint8Array, offset: number, length: number): void {
    this.total++;
    const start = offset + 1;
    const limit = Math.min(length - 1, MAX_CODE_BYTES);
    let bytes = 0;
    while (bytes < limit && buffer[start + bytes] > SPACE) bytes++;
    const { known } = this;
    for (let i = 0; i < known.length; i++) {
      if (known[i].code.length === bytes && startsWith(buffer, start, known[i].code)) return void known[i].count++;
    }
    if (known.length < MAX_CODES) known.push({ code: latin1Text(buffer, start, bytes), count: 1 });
  }

  /** Returns the counts, ordered by code. */
  all(): readonly { readonly code: string; readonly count: number }[] {
    return this.known.toSorted((a, b) => (a.code < b.code ? -1 : 1));
  }

  reset(): void {
    this.total = 0;
    this.known.length = 0;
  }
}

function startsWith(buffer: Uint8Array, offset: number, text: string): boolean {
  for (let i = 0; i < text.length; i++) if (buffer[offset + i] !== text.charCodeAt(i)) return false;
  return true;
}
