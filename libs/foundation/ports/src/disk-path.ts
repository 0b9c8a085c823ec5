import { DiskError } from './disk.js';

/**
 * Validates a path for any disk: it must be relative, consist of plain names separated by `/`, and stay inside the
 * root. `folder` also allows the empty path, which names the root. Returns undefined if the path is valid.
 */
export function checkDiskPath(path: string, folder = false): DiskError | undefined {
  if (folder && path === '') return undefined;
  for (const name of path.split('/')) {
    if (name === '' || name === '.' || name === '..' || /[\0\\]/.test(name)) {
      return new DiskError('invalid-path', path, `${JSON.stringify(path)} is not a relative path of plain names`);
    }
  }
  return undefined;
}
