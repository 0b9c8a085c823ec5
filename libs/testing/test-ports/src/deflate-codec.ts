import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Codec } from '#libs/foundation/ports';

const optionsOf = (dictionary: Uint8Array): { dictionary?: Uint8Array } =>
  dictionary.length > 0 ? { dictionary } : {};

/** A codec that needs no asynchronous start. */
export const DEFLATE_CODEC: Codec = {
  compress: (value, dictionary) => deflateRawSync(value, { ...optionsOf(dictionary), level: 1, memLevel: 4 }),
  decompress: (frame, dictionary) => inflateRawSync(frame, optionsOf(dictionary)),
};
