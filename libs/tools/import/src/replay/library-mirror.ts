/** Keeps the source's function libraries in the target. Other libraries of the target stay, and each step can be repeated. */
import { parseLibraryShebang } from '#libs/foundation/kernel';
import { decodeFunctions, TRANSFER_LIMITS } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import type { Connection } from '#libs/tools/client';
import { loadLibraries } from '#libs/tools/keys';
import { textOf } from './word-text.js';

export class LibraryMirror {
  constructor(
    private readonly target: Connection,
    /** The libraries that came from the source. */
    private readonly names: Set<string>,
  ) {}

  /** Applies a FUNCTION command of the source. Can throw an `RdbError`. */
  async apply(words: readonly Uint8Array[]): Promise<void> {
    const subcommand = textOf(words[1]);
    if (subcommand === 'FLUSH') return this.replaceAll([]);
    if (words.length > 2 && subcommand === 'LOAD') return this.load(words.slice(-1));
    if (words.length > 2 && subcommand === 'DELETE') return this.remove(Buffer.from(words[2]).toString('latin1'));
    if (words.length > 2 && subcommand === 'RESTORE') {
      const libraries = decodeFunctions(words[2], TRANSFER_LIMITS);
      return textOf(words[3]) === 'FLUSH' ? this.replaceAll(libraries) : this.load(libraries);
    }
    throw this.target.failure(`cannot apply FUNCTION ${subcommand}`);
  }

  async replaceAll(libraries: readonly Uint8Array[]): Promise<void> {
    for (const name of this.names) await this.remove(name);
    await this.load(libraries);
  }

  private async load(libraries: readonly Uint8Array[]): Promise<void> {
    await loadLibraries(this.target, libraries);
    for (const header of libraries.map(parseLibraryShebang))
      if (typeof header !== 'string') this.names.add(header.name);
  }

  private async remove(name: string): Promise<void> {
    const reply = await this.target.reply(['FUNCTION', 'DELETE', name]);
    if (reply instanceof RespError && reply.message !== 'ERR Library not found') {
      throw this.target.failure(`cannot delete the function library ${name}: ${reply.message}`);
    }
    this.names.delete(name);
  }
}
