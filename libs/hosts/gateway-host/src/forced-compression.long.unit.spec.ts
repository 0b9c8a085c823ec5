import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed([
  'scripts/script-routes.slow',
  'transactions/abort-on-error',
  'transactions/module-types',
  'transactions/multi-key/beside-standalone.slow.property',
  'transactions/multi.slow',
]);
