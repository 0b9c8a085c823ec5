/**
 * Allocates memory for large messages with spare bytes on both sides. Headers and trailers for sending or storing a
 * message are written around it, which avoids a copy of the same size. The operating system commits pages only when
 * they are written, so the spare bytes are free, and a message that is announced but never arrives costs almost
 * nothing.
 */

/** Holds frame headers, and the events that a turn has brought before a large one. */
const ROOM_BEFORE_BYTES = 256 * 1024;
/** Rounds an entry up to whole units of a store's memory. */
const ROOM_BEHIND_BYTES = 128;

const known = new WeakSet<ArrayBufferLike>();

/** Allocates a zero-filled message buffer. Throws RangeError if the process is out of memory. */
export function allocateMessage(bytes: number): Uint8Array {
  const memory = new ArrayBuffer(ROOM_BEFORE_BYTES + bytes + ROOM_BEHIND_BYTES);
  known.add(memory);
  return new Uint8Array(memory, ROOM_BEFORE_BYTES, bytes);
}

/** Returns whether the message was allocated by {@link allocateMessage} and therefore owns the bytes around it. */
export function hasRoomAround(message: Uint8Array): boolean {
  return known.has(message.buffer);
}
