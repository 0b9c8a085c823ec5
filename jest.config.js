// One configuration for every suite; scripts/test.mjs chooses what runs and collects the coverage.
export default {
  runtime: './scripts/lib/test-runtime.mjs',
  testEnvironment: './scripts/lib/test-environment.mjs',
  testSequencer: './scripts/lib/test-sequencer.mjs',
  setupFilesAfterEnv: ['./scripts/lib/quick-expect.mjs', './test/support/seed-properties.ts'],
  transform: { '^.+\\.ts$': './scripts/lib/test-transformer.mjs' },
  testMatch: ['**/*.{unit,int,sim,e2e}.spec.ts'],
  testPathIgnorePatterns: ['/node_modules/', '/dist/'],
  modulePathIgnorePatterns: ['<rootDir>/dist/'],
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
  testTimeout: 30000,
  // What a spec file leaves behind adds up: a worker that holds more begins anew.
  workerIdleMemoryLimit: '1GB',
};
