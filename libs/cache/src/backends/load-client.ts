import { createRequire } from 'node:module';
import { MissingDependencyError } from '../errors.js';

/** Loads an optional peer dependency. It is synchronous, so that `createCache` can report a missing one. */
export function loadClient<T>(name: string, backend: string): T {
  const require = createRequire(import.meta.url);
  try {
    require.resolve(name);
  } catch (cause) {
    throw new MissingDependencyError(`The ${backend} backend needs the package ${name}: npm install ${name}`, {
      cause,
    });
  }
  return require(name) as T;
}
