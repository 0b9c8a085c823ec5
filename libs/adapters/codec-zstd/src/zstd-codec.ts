import { compressUsingDict, createCCtx, createDCtx, decompressUsingDict, init } from '@bokuweb/zstd-wasm';
import type { Codec } from '#libs/foundation/ports';

/** zstd's default. Level 1 gives frames that are about 5 % longer. */
const LEVEL = 3;
/** Every zstd frame begins with these bytes, so they are not stored. */
const MAGIC = [0x28, 0xb5, 0x2f, 0xfd];

let loaded: Promise<Codec> | undefined;

/** The library has one instance for each process, which all servers in it share. */
export function loadCodec(): Promise<Codec> {
  return (loaded ??= init().then(createCodec));
}

function createCodec(): Codec {
  const compressor = createCCtx();
  const decompressor = createDCtx();
  let whole = Uint8Array.from(MAGIC);
  return {
    compress: (value, dictionary) => compressUsingDict(compressor, value, dictionary, LEVEL).subarray(MAGIC.length),
    decompress(frame, dictionary) {
      const length = MAGIC.length + frame.length;
      if (length > whole.length) (whole = new Uint8Array(2 * length)).set(MAGIC);
      whole.set(frame, MAGIC.length);
      return decompressUsingDict(decompressor, whole.subarray(0, length), dictionary);
    },
  };
}
