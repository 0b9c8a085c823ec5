import { repeatCompressed } from './forced-compression.support.spec.js';

await repeatCompressed([
  'bloom/bloom-commands',
  'collection/collection-commands.slow',
  'diagnostics/object-encoding',
  'hash/field-expiry',
  'hypercache/hypercache-commands',
  'hyperloglog/hyperloglog-commands',
  'json/json-commands.slow',
  'json/json-commands.slow.property',
  'sorted-set/sorted-set-forms',
  'stream/stream-commands.slow',
]);
