/** Copies a server or a file into HyperCache, and can keep following the server. See docs/internals/following.md. */
export { isAppendOnly } from './aof/aof-files.js';
export { runAofImport } from './aof/run-aof-import.js';
export { type CheckOptions, runImportCheck, type SourceHooks } from './check/run-check.js';
export { type ImportOptions, runImport } from './copy/run-import.js';
export { Cutover } from './cutover/cutover.js';
export { KeySet } from './cutover/key-set.js';
export { KeySpace, oneServer, type Side } from './cutover/key-space.js';
export { cutoverDigest, recordCutover } from './follow/record-cutover.js';
export { runFollow } from './follow/run-follow.js';
export { type ServerAt, Topology } from './follow/topology.js';
export { verifyCopy } from './follow/verify-copy.js';
export { FIRST_MARKER, importClientName } from './replay/import-traces.js';
export { LibraryMirror } from './replay/library-mirror.js';
export { type ReplayOptions, runRestoreExpiries } from './replay/replay-target.js';
export { keysOfCommand, slotOf, tagsBySlot } from './replay/share.js';
export { countKeys, releasePage } from './replay/target-keys.js';
