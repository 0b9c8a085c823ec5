/** Compression of whole frames, as a port: synchronous, since a frame keeps its place among the others on its connection. */
export interface FrameCodec {
  /** Never fails; what does not shrink gets a little longer. */
  compress(bytes: Uint8Array): Uint8Array;
  /**
   * What was compressed, which is `length` bytes long. Throws DecodeError where it is not, or where `bytes` are damaged, and takes
   * memory for `length` bytes and a bounded window, whatever `bytes` say.
   */
  decompress(bytes: Uint8Array, length: number): Uint8Array;
}
