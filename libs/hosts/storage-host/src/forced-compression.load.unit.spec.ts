import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed(['keyspace/database-swapper.slow', 'keyspace/range-writer']);
