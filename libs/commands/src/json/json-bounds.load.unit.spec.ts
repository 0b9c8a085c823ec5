import { expectTooManySteps, list, MILLION } from './json-bounds.support.spec.js';

it('bounds repeated appends to a string', () => {
  expectTooManySteps(`["${'x'.repeat(MILLION)}"]`, ['JSON.STRAPPEND', `$${list(9_000, '0')}`, '"y"']);
}, 120_000);
