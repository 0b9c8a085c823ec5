// The ordered store port over LevelDB.

export { serveStore } from './isolation/serve-store.js';
export { LevelOrderedStores } from './level-ordered-stores.js';
export { loadLevel } from './load-level.js';
