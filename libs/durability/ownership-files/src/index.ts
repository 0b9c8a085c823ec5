/** Stores a storage node's sealed epochs on disk, so that the ownership protocol's fencing survives a restart. */
export { SealFile } from './seal-file.js';
export { decodeSeals, encodeSeals } from './seal-format.js';
