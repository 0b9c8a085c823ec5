import { ToolError } from './tool-error.js';
import { bytesText, safeJson } from './bytes-text.js';

/** Where a key is. To a user who is confined to a store, `default` means that store. */
export interface Place {
  readonly store: string;
  readonly database: number;
}

/** Quotes a key, so that control characters stay text. */
export function keyText(key: Uint8Array): string {
  return safeJson(JSON.stringify(bytesText(key)));
}

export function keyAt(key: Uint8Array, { store, database }: Place): string {
  const where = database === 0 ? `store ${store}` : `database ${database} of store ${store}`;
  return `key ${keyText(key)} in ${store === 'default' ? `database ${database}` : where}`;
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
