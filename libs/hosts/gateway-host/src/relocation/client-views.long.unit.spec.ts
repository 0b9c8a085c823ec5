import { testClientViews } from './client-views.support.spec.js';

describe('a change of prefixes that ends in its abort', () => {
  testClientViews('abort');
});
