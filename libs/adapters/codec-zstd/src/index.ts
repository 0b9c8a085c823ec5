// The codec port over zstd's reference implementation, compiled to WebAssembly.

export { loadCodec } from './zstd-codec.js';
