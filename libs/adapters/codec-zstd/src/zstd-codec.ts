import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { createCCtx, createDCtx } from '@bokuweb/zstd-wasm';
import { assert } from '#libs/foundation/kernel';
import type { Codec } from '#libs/foundation/ports';

/** zstd's default. Level 1 gives frames that are about 5 % longer. */
const LEVEL = 3;
/** Every zstd frame begins with these bytes, so they are not stored. */
const MAGIC = [0x28, 0xb5, 0x2f, 0xfd];
/** The space for a value or a frame. */
const BUFFER_BYTES = 128 * 1024;
/** This many dictionaries stay in the module's memory, because copying one takes longer than decompressing a short value. */
const KEPT_DICTIONARIES = 32;
const DICTIONARY_BYTES = 32 * 1024;

/** The context, then the address and the length of the output, the input and the dictionary. */
type Buffers = [number, number, number, number, number, number, number];

/** The functions of zstd.h, and the memory in which they work. */
interface ZstdModule {
  readonly HEAPU8: Uint8Array;
  /** Emscripten's hook, through which `init` gets the instance. */
  instantiateWasm?: (imports: object, receive: (instance: object) => void) => void;
  init(): void;
  _malloc(bytes: number): number;
  _ZSTD_isError(result: number): number;
  _ZSTD_compress_usingDict(...args: [...Buffers, level: number]): number;
  _ZSTD_decompress_usingDict(...args: Buffers): number;
}

/** TypeScript declares this global only in its browser libraries. */
declare const WebAssembly: { instantiate(binary: Uint8Array, imports: object): Promise<{ readonly instance: object }> };

let loaded: Promise<Codec> | undefined;

/** The library has one instance for each process, which all servers in it share. */
export function loadCodec(): Promise<Codec> {
  return (loaded ??= instantiate().then(createCodec));
}

/** The library's own `init` never settles if the module cannot be instantiated. */
async function instantiate(): Promise<ZstdModule> {
  const library = createRequire(createRequire(import.meta.url).resolve('@bokuweb/zstd-wasm'));
  const { Module: zstd, waitInitialized } = library('./module.js') as {
    Module: ZstdModule;
    waitInitialized: () => Promise<void>;
  };
  const binary = await readFile(library.resolve('./zstd.wasm'));
  await new Promise<void>((resolve, reject) => {
    zstd.instantiateWasm = (imports, receive) =>
      void WebAssembly.instantiate(binary, imports)
        .then(({ instance }) => receive(instance))
        .then(resolve, reject);
    zstd.init();
  });
  await waitInitialized();
  return zstd;
}

/**
 * The library's own wrappers copy the dictionary and allocate the result in each call. That garbage adds tens of MiB to a
 * busy node, so this calls the module behind them.
 */
function createCodec(zstd: ZstdModule): Codec {
  const [compressor, decompressor] = [createCCtx(), createDCtx()];
  const [input, output] = [1, 2].map(() => zstd._malloc(BUFFER_BYTES));
  const dictionaries = zstd._malloc(KEPT_DICTIONARIES * DICTIONARY_BYTES);
  const kept: Uint8Array[] = [];
  let copies = 0;
  /** Copies the input into the module, and returns the address of the dictionary there. */
  const prepare = (bytes: Uint8Array, offset: number, dictionary: Uint8Array): number => {
    assert(offset + bytes.length <= BUFFER_BYTES && dictionary.length <= DICTIONARY_BYTES, 'too long for the codec');
    zstd.HEAPU8.set(bytes, input + offset);
    let index = kept.indexOf(dictionary);
    if (index < 0) {
      kept[(index = copies++ % KEPT_DICTIONARIES)] = dictionary;
      zstd.HEAPU8.set(dictionary, dictionaries + index * DICTIONARY_BYTES);
    }
    return dictionaries + index * DICTIONARY_BYTES;
  };
  const result = (from: number, length: number): Uint8Array => {
    if (zstd._ZSTD_isError(length)) throw new Error(`zstd failed with the code ${length}`);
    return zstd.HEAPU8.subarray(output + from, output + length);
  };
  return {
    compress(value, dictionary) {
      const dictionaryAt = prepare(value, 0, dictionary);
      const length = zstd._ZSTD_compress_usingDict(
        compressor,
        output,
        BUFFER_BYTES,
        input,
        value.length,
        dictionaryAt,
        dictionary.length,
        LEVEL,
      );
      return result(MAGIC.length, length);
    },
    decompress(frame, dictionary) {
      const dictionaryAt = prepare(frame, MAGIC.length, dictionary);
      zstd.HEAPU8.set(MAGIC, input);
      const length = zstd._ZSTD_decompress_usingDict(
        decompressor,
        output,
        BUFFER_BYTES,
        input,
        MAGIC.length + frame.length,
        dictionaryAt,
        dictionary.length,
      );
      return result(0, length);
    },
  };
}
