/** The history of a storage node's entries. The rest of the host uses only what this file exports. See docs/internals/history.md. */
export { historyOf, type NodeHistory } from './node-history.js';
