/** A backup file as a source of keys. */
import type { Place } from '#libs/tools/client';
import type { Job, Source } from '#libs/tools/keys';
import type { Manifest } from './backup-file.js';
import type { BackupInput } from './backup-input.js';

export interface Backup extends Source {
  /** The file's name, for messages. */
  readonly name: string;
  readonly manifest: Manifest;
}

/** Checks the whole file. The source holds only the stores for which `includes` is true. */
export async function openBackup(
  input: BackupInput,
  includes: (store: string) => boolean,
  { signal }: Job,
): Promise<Backup> {
  try {
    let manifest!: Manifest;
    const sizes = new Map<string, { place: Place; keys: number }>();
    for await (const record of input.records()) {
      signal.throwIfAborted();
      if ('manifest' in record) ({ manifest } = record);
      else if (includes(record.place.store)) {
        const name = `${record.place.store} ${record.place.database}`;
        sizes.set(name, { place: record.place, keys: (sizes.get(name)?.keys ?? 0) + record.count });
      }
    }
    return {
      name: input.name,
      manifest,
      identity: manifest.startedAt,
      sizes: [...sizes.values()],
      libraries: manifest.libraries.map((code) => Buffer.from(code, 'latin1')),
      expiryPrecisionMs: 0,
      async *batches() {
        for await (const record of input.records()) {
          if ('place' in record && includes(record.place.store)) yield { place: record.place, keys: record.decode() };
        }
      },
      close: () => input.close(),
    };
  } catch (error) {
    await input.close();
    throw error;
  }
}
