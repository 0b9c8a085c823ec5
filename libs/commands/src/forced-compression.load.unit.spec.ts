import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed([
  'bitmap/bitmap-commands',
  'dump/dump-commands',
  'generic/generic-commands',
  'hash/hash-commands',
  'string/string-commands',
]);
