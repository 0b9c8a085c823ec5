/** Writes a store as an RDB file, or keeps another server equal to it. See docs/internals/way-back.md. */
export { type ExportOptions, runExport } from './run-export.js';
export { type ExportFollowOptions, runExportFollow, runReleaseTarget } from './way-back/run-export-follow.js';
