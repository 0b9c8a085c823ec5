// A store stays within its memory limit with the other kinds of policy.
import { pressureCases } from './pressure-cases.js';

describe('a store that receives three times its limit', () => {
  pressureCases([
    ['w-tinylfu', 'general'],
    ['noeviction', 'general'],
    ['session', 'session'],
    ['ttl-only', 'ttl-only'],
  ]);
});
