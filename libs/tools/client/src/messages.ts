import { ToolError } from './tool-error.js';
import { bytesText, safeJson } from './bytes-text.js';

/** Where a key is: one of the 16 databases of the store `default`, or database 0 of another store. */
export interface Place {
  readonly store: string;
  readonly database: number;
}

/** Quotes a key, so that control characters stay text. */
export function keyText(key: Uint8Array): string {
  return safeJson(JSON.stringify(bytesText(key)));
}

export function keyAt(key: Uint8Array, { store, database }: Place): string {
  return `key ${keyText(key)} in ${store === 'default' ? `database ${database}` : `store ${store}`}`;
}

export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count.toLocaleString('en-US')} ${count === 1 ? noun : plural}`;
}

/** Adds a sentence to an expected failure or a failed system call. Any other error is a bug, and is returned unchanged. */
export function withSentence(error: unknown, sentence: string): unknown {
  return isExpected(error)
    ? new ToolError(`${error.message.replace(/\.$/, '')}. ${sentence}`, { cause: error })
    : error;
}

export function isExpected(error: unknown): error is Error {
  return error instanceof ToolError || typeof (error as NodeJS.ErrnoException | undefined)?.syscall === 'string';
}
