import { type Disk, type DiskCallback, type DiskFile, failWith } from '#libs/foundation/ports';

/** Opens an existing file, passes it to `use`, and closes it before calling back. */
export function withFile<T>(
  disk: Disk,
  path: string,
  use: (file: DiskFile, finish: DiskCallback<T>) => void,
  done: DiskCallback<T>,
): void {
  disk.open(path, { create: false }, (error, file) => {
    if (error !== undefined) return failWith(done, error);
    use(file, (useError, value) => {
      file.close((closeError) => {
        const failure = useError ?? closeError;
        if (failure !== undefined) failWith(done, failure);
        else done(undefined, value);
      });
    });
  });
}
