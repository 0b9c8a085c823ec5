/** The rows of the sketches in the registry of module types. */
import { type ModuleType, moduleTypeCode } from '../module-types/module-type.js';
import { sketchModule } from './base/sketch-module.js';
import { COUNT_MIN_MODULE } from './count-min/index.js';
import { CUCKOO_MODULE } from './cuckoo/index.js';
import { digest, ERR } from './t-digest/digest.js';
import { DIGEST_READS } from './t-digest/reads.js';
import { DIGEST_WRITES } from './t-digest/writes.js';
import { TOP_K_MODULE } from './top-k/index.js';

const DIGEST_MODULE = sketchModule([...DIGEST_WRITES, ...DIGEST_READS], {
  type: moduleTypeCode(11),
  category: 'tdigest',
  sketch: digest,
  notFound: `${ERR} key does not exist`,
  typeName: 'TDIS-TYPE',
  name: 'HCtdigest',
});

export const SKETCH_MODULES: readonly ModuleType[] = [CUCKOO_MODULE, COUNT_MIN_MODULE, TOP_K_MODULE, DIGEST_MODULE];
