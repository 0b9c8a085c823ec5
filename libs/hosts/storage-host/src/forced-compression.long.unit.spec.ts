import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed([
  'keyspace/database-swapper.slow',
  'transactions/drafts.slow.property',
  'types/type-contract.slow',
]);
