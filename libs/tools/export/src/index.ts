export { runExport } from './run-export.js';
export { type ExportFollowOptions, runExportFollow, runReleaseTarget } from './way-back/run-export-follow.js';
