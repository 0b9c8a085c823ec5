// One configuration for every suite; scripts/test.mjs chooses what runs and collects the coverage.
import { hasSpareMemory } from './scripts/lib/test-workers.mjs';

export default {
  runtime: './scripts/lib/test-runtime.mjs',
  testEnvironment: './scripts/lib/test-environment.mjs',
  testSequencer: './scripts/lib/test-sequencer.mjs',
  setupFilesAfterEnv: [
    './scripts/lib/quick-expect.mjs',
    './test/support/seed-properties.ts',
    './test/support/native-checksum.ts',
  ],
  transform: { '^.+\\.ts$': './scripts/lib/test-transformer.mjs' },
  testMatch: ['**/*.{unit,int,sim,e2e}.spec.ts'],
  testPathIgnorePatterns: ['/node_modules/', '/dist/'],
  modulePathIgnorePatterns: ['<rootDir>/dist/', '<rootDir>/.cache/'],
  collectCoverageFrom: [
    'apps/**/*.ts',
    'libs/**/*.ts',
    '!**/*.spec.ts',
    '!**/*.contract.ts',
    '!**/generated/**',
    '!libs/cache/dist/**',
    '!libs/testing/ports-contract/**',
    '!libs/testing/simulator/**',
    '!libs/testing/test-ports/**',
  ],
  testTimeout: 120000,
  // Spec files stay loaded, so a worker's heap grows. A worker is restarted if its heap exceeds this after a file.
  workerIdleMemoryLimit: hasSpareMemory() ? '1400MiB' : '560MiB',
};
