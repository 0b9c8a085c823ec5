import { testBadLinks, testDemotions } from './sick-nodes.support.spec.js';

describe('a slow storage node at ONE', () => {
  testDemotions('ONE');
});

testBadLinks(['no-inbound', 'no-outbound']);
