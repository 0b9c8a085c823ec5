import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed(['transactions/drafts.slow.property', 'types/type-contract.slow']);
