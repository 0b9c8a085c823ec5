/**
 * The generation of a data folder, in a file beside the log. Each process that the cluster admits raises it to at least
 * the current table version. It therefore also orders two copies of a folder that both kept running, whose log
 * positions cannot be compared.
 */
import { latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';

const GENERATION_FILE = 'generation.txt';
/** The delay before a failed write is retried. */
const RETRY_MS = 1_000;

export class FolderGeneration {
  /** The generation that is durable. 0 if the file is missing or damaged, so that the folder counts as old. */
  saved = 0;
  /** The generation of this process. Undefined until it is admitted. */
  wanted: number | undefined;
  private isSaving = false;
  private retryAtMs = 0;

  constructor(private readonly disk: Disk) {}

  load(done: (error: Error | undefined) => void): void {
    this.disk.readFile(GENERATION_FILE, (error, bytes) => {
      if (error !== undefined) return done(error.code === 'not-found' ? undefined : error);
      const text = latin1Text(bytes, 0, bytes.length).trim();
      if (/^\d{1,15}$/.test(text)) this.saved = Number(text);
      done(undefined);
    });
  }

  /** Begins this process's generation. Later calls do nothing. {@link tick} saves it. */
  advance(tableVersion: number): void {
    this.wanted ??= Math.max(this.saved + 1, tableVersion);
  }

  tick(nowMs: number): void {
    const { wanted } = this;
    if (wanted === undefined || wanted === this.saved || this.isSaving || nowMs < this.retryAtMs) return;
    this.isSaving = true;
    this.retryAtMs = nowMs + RETRY_MS;
    this.disk.writeFileAtomic(GENERATION_FILE, utf8Bytes(`${wanted}\n`), (error) => {
      this.isSaving = false;
      if (error === undefined) this.saved = wanted;
    });
  }
}
