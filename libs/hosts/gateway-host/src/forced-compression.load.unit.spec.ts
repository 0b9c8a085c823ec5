import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed(['transactions/program/script-replay']);
