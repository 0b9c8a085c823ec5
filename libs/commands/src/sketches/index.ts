/** The rows of the sketches in the registry of module types. */
import type { ModuleType } from '../module-types/module-type.js';
import { sketchModule } from './base/sketch-module.js';
import { COUNT_MIN_MODULE } from './count-min/index.js';
import { CUCKOO_MODULE } from './cuckoo/index.js';
import { DIGEST_KIND } from './t-digest/digest-kind.js';
import { DIGEST_READS } from './t-digest/reads.js';
import { DIGEST_WRITES } from './t-digest/writes.js';
import { TOP_K_MODULE } from './top-k/index.js';

export const SKETCH_MODULES: readonly ModuleType[] = [
  CUCKOO_MODULE,
  COUNT_MIN_MODULE,
  TOP_K_MODULE,
  sketchModule(DIGEST_KIND, { typeName: 'TDIS-TYPE', name: 'HCtdigest', rows: [...DIGEST_WRITES, ...DIGEST_READS] }),
];
