import { repeatWithSharedCalls } from './shared-calls.support.spec.js';

await repeatWithSharedCalls(['whole-stack.slow']);
