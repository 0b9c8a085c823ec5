import { LibraryMirror } from '#libs/tools/import';
import { librariesIfAny, type Reporter } from '#libs/tools/keys';
import type { Ledger } from './ledger.js';
import type { StoreReader } from './store-reader.js';

/** Gives each primary of the target the source's function libraries. They are not in the feed, so they are compared. */
export class LibrarySync {
  private readonly mirrors: readonly LibraryMirror[];
  private copied = Buffer.alloc(0);

  constructor(
    private readonly source: StoreReader,
    ledger: Ledger,
    private readonly reporter: Reporter,
    private isSkipped: boolean,
  ) {
    this.mirrors = ledger.connections.map((connection) => new LibraryMirror(connection, new Set()));
  }

  /** The ledger must be idle. */
  async run(): Promise<void> {
    if (this.isSkipped) return;
    const onRefused = (text: string): void => {
      this.isSkipped = true;
      this.reporter.warn(text);
    };
    const libraries = await this.source.use((connection) => librariesIfAny(connection, onRefused));
    const all = Buffer.concat(libraries);
    if (this.isSkipped || all.equals(this.copied)) return;
    for (const mirror of this.mirrors) await mirror.replaceAll(libraries);
    this.copied = all;
  }
}
