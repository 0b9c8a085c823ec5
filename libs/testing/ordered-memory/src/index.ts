export { MemoryOrderedStores, type MemoryOrderedStoresOptions, type OrderedFault } from './memory-ordered-stores.js';
