/** Compresses whole frames. The port is synchronous so that frames keep their order on a connection. */
export interface FrameCodec {
  /** Never fails. Incompressible input grows slightly. */
  compress(bytes: Uint8Array): Uint8Array;
  /**
   * Returns the original `length` bytes. Throws DecodeError if the length differs or the input is corrupt. Memory use
   * is limited to `length` bytes plus a bounded window, regardless of the input.
   */
  decompress(bytes: Uint8Array, length: number): Uint8Array;
}
