// A store that evicts stays within its memory limit.
import { pressureCases } from './pressure-cases.js';

describe('a store that receives three times its limit', () => {
  // One policy represents all those that evict by recency: this spec checks what they have in common.
  pressureCases([['sieve', 'general']]);
});
