export { CompressingBus, COMPRESSION_BOUNDS, type CompressionFigures } from './compressing-bus.js';
