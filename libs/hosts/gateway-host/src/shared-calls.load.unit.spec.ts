import { repeatWithSharedCalls } from './shared-calls.support.spec.js';

await repeatWithSharedCalls(['blocking/blocking-commands', 'transactions/cross-partition.slow', 'whole-stack.slow']);
