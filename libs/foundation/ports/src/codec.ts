/**
 * Compresses values of up to 64 KiB with the help of a dictionary: bytes that resemble them. A dictionary has at most 32 KiB,
 * is empty or begins with 0, and never changes. A result is valid until the next call.
 */
export interface Codec {
  /** Returns a frame. Frames are stored, so every later release must be able to read them. */
  compress(value: Uint8Array, dictionary: Uint8Array): Uint8Array;
  /** Returns the value. The dictionary must have the same bytes as for {@link compress}. */
  decompress(frame: Uint8Array, dictionary: Uint8Array): Uint8Array;
}
