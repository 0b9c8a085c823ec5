import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';

const STANDARD_DESCRIPTORS = [0, 1, 2];

/**
 * Returns a listener for `exit`. Node restores the modes of its terminal then, and aborts if the terminal has hung up,
 * unless its descriptors are closed.
 */
export function lostTerminalCloser(
  isTerminal: (descriptor: number) => boolean = isatty,
  close: (descriptor: number) => void = closeSync,
): () => void {
  const terminals = STANDARD_DESCRIPTORS.filter((descriptor) => isTerminal(descriptor));
  return () => {
    for (const descriptor of terminals) if (!isTerminal(descriptor)) close(descriptor);
  };
}
