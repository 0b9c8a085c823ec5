import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed(['keyspace/range-writer']);
