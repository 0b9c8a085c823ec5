import { compareWithRedis } from '../testing/differential.support.spec.js';
import { classicCommand, comparable, setUp } from './hash-arbitraries.support.spec.js';

compareWithRedis('hashes', {
  command: classicCommand,
  setUp,
  readBack: [
    ['HGETALL', 'a'],
    ['HGETALL', 'b'],
  ],
  comparable,
  runs: 25,
});
