/** Compresses single values with the help of a dictionary: bytes that resemble them. It is empty or begins with 0. */
export interface Codec {
  /** Returns a frame that the caller owns. Frames are stored, so every later release must be able to read them. */
  compress(value: Uint8Array, dictionary: Uint8Array): Uint8Array;
  /** Returns the value, which the caller owns. The dictionary must have the same bytes as for {@link compress}. */
  decompress(frame: Uint8Array, dictionary: Uint8Array): Uint8Array;
}
