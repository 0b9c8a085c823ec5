import type { Backend } from '#libs/cache';
import { complianceSuite } from './compliance.js';
import { useCaches } from './open-caches.js';

describe('memory backend', () => {
  complianceSuite(
    useCaches(() => 'memory://'),
    { isShared: false },
  );
});

describe('memory backend that copies values', () => {
  complianceSuite(
    useCaches(() => 'memory://?values=copy'),
    { isShared: false },
  );
});

describe('a custom backend with only the required methods', () => {
  const data = new Map<string, Buffer>();
  const backend: Backend = {
    get: async (keys) => keys.map((key) => data.get(key)),
    set: async (entries) => entries.forEach(({ key, value }) => data.set(key, value)),
    delete: async (keys) => keys.filter((key) => data.delete(key)).length,
  };
  complianceSuite(
    useCaches(() => backend),
    { isShared: false },
  );
});
