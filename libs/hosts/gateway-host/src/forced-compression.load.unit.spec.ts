import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed(['transactions/multi.slow', 'transactions/script-replay']);
