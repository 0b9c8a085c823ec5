import { POLICY_NAMES } from '#libs/control/cluster';
import * as engine from '#libs/data/engine';
import { policyRows } from './store-policies.js';

it('the policies of the engine are those that definitions may hold, and are listed', () => {
  expect(new Set(engine.POLICY_NAMES)).toEqual(new Set(POLICY_NAMES));
  expect(policyRows().map(({ name }) => name)).toEqual(POLICY_NAMES);
});
