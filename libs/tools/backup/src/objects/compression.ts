/** gzip, which every supported Node can read. The fastest level leaves the most CPU time to the servers. */
import { pipeline, Readable, type Transform } from 'node:stream';
import { promisify } from 'node:util';
import { constants, createGunzip, createGzip, gunzip, gzip } from 'node:zlib';
import { ToolError } from '#libs/tools/client';

const OPTIONS = { level: constants.Z_BEST_SPEED, chunkSize: 256 * 1024 };

export const compress = (bytes: Uint8Array): Promise<Buffer> => promisify(gzip)(bytes, OPTIONS);
export const decompress = (bytes: Uint8Array): Promise<Buffer> => promisify(gunzip)(bytes, OPTIONS);
export const isCompressed = (start: Uint8Array): boolean => start[0] === 0x1f && start[1] === 0x8b;

export function compressed(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Buffer> {
  return through(chunks, createGzip(OPTIONS));
}

export async function* decompressed(name: string, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  try {
    yield* through(chunks, createGunzip(OPTIONS));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw code?.startsWith('Z_') === true ? new ToolError(`${name} is damaged: ${message}`) : error;
  }
}

/** An error of the source destroys the transform, which passes it on to the reader. */
function through(chunks: AsyncIterable<Uint8Array>, transform: Transform): AsyncIterable<Buffer> {
  return pipeline(Readable.from(chunks, { highWaterMark: 1 }), transform, () => undefined);
}
