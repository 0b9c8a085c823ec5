import * as nodeZlib from 'node:zlib';
import { DecodeError } from '#libs/foundation/kernel';
import type { FrameCodec } from '#libs/foundation/ports';

/** What Node 22.15 adds to the module. */
interface Zstd {
  readonly constants: { readonly ZSTD_c_compressionLevel: number; readonly ZSTD_d_windowLogMax: number };
  zstdCompressSync(bytes: Uint8Array, options: ZstdOptions): Uint8Array;
  zstdDecompressSync(bytes: Uint8Array, options: ZstdOptions): Uint8Array;
}

interface ZstdOptions {
  readonly chunkSize: number;
  readonly maxOutputLength?: number;
  readonly params: Readonly<Record<number, number>>;
}

const zlib = nodeZlib as typeof nodeZlib & Zstd;

/** The fastest of zstd's ordinary levels. Deflate takes two to five times as long and produces larger frames. */
const COMPRESSION = { [zlib.constants.ZSTD_c_compressionLevel]: 1 };
/**
 * A window of 1 MiB, more than that level uses. A frame's header states how much memory it needs, by default up to 128
 * MiB.
 */
const DECOMPRESSION = { [zlib.constants.ZSTD_d_windowLogMax]: 20 };

const CODEC: FrameCodec = {
  compress: (bytes) => zlib.zstdCompressSync(bytes, { chunkSize: chunkFor(bytes.length), params: COMPRESSION }),
  decompress(bytes, length) {
    let raw: Uint8Array;
    try {
      const maxOutputLength = Math.max(1, length);
      raw = zlib.zstdDecompressSync(bytes, { chunkSize: chunkFor(length), maxOutputLength, params: DECOMPRESSION });
    } catch (error) {
      throw new DecodeError('compressed bytes are damaged or too many', { cause: error });
    }
    if (raw.length !== length) throw new DecodeError(`${raw.length} bytes were compressed, not ${length}`);
    return raw;
  },
};

/** Returns Node's built-in zstd codec, or undefined before Node 22.15. */
export function zstdCodec(): FrameCodec | undefined {
  return typeof zlib.zstdCompressSync === 'function' ? CODEC : undefined;
}

/** Returns a chunk size that holds all the output, because zlib allocates another buffer as soon as one is full. */
function chunkFor(length: number): number {
  return Math.max(64, length + 1);
}
