export { LevelOrderedStores } from './level-ordered-stores.js';
