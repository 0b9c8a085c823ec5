export { Aggregation } from './aggregation/aggregation.js';
export { HybridSearch } from './aggregation/hybrid.js';
export type { Rows } from './aggregation/pipeline.js';
export {
  Budget,
  checkRowCount,
  ResultMemory,
  SEARCH_BOUNDS,
  SearchError,
  type SharedMemory,
  unsupported,
} from './bounds.js';
export type { Document, DocumentSource } from './contents/document.js';
export { SearchIndex } from './contents/search-index.js';
export { findHits, type Hit, type Hits, mergeHits } from './execution/hits.js';
export { someKeys, tagValues } from './execution/listings.js';
export type { IndexView } from './execution/view.js';
export { parseSearch, type SearchRequest, type Selection } from './language/requests.js';
export { type Field, parseSchema, type Schema } from './language/schema.js';
export { DEFAULT_STOP_WORDS } from './language/text.js';
export { unknownArgument, WordReader } from './language/word-reader.js';
export { numberText, type Row, type Value } from './values.js';
