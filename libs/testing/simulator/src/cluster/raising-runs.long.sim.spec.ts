import { itRaises } from './raising-runs.support.spec.js';

describe('a raise of the replication factor under faults', () => {
  itRaises([1, false], [2, false], [2, true]);
});
