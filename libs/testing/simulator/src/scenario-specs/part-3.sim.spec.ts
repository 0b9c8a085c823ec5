import { testScenariosOf } from './parts.support.spec.js';

describe('scenarios', () => {
  testScenariosOf(import.meta.filename);
});
