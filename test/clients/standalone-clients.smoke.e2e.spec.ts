// Real clients against one standalone process.
import { smokeCases } from '../client-cases/all-cases.js';
import { useStandalone } from '../client-cases/targets.js';

describe('standalone', () => {
  smokeCases(useStandalone());
});
