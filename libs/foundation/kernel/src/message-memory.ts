/**
 * Memory for large messages, which stay in it: what is to be sent with one, or kept of it, is written around it, where a copy would
 * take fresh memory of the same size. The system gives memory page by page as it is written to, so the room around a message costs
 * nothing, and one that is announced and never comes hardly more.
 */

/** Holds frame headers, and the events that a turn has brought before a large one. */
const ROOM_BEFORE_BYTES = 256 * 1024;
/** Rounds an entry up to whole units of a store's memory. */
const ROOM_BEHIND_BYTES = 128;

const known = new WeakSet<ArrayBufferLike>();

/** Zeros for a message of so many bytes. Throws RangeError where the process has no memory for it. */
export function allocateMessage(bytes: number): Uint8Array {
  const memory = new ArrayBuffer(ROOM_BEFORE_BYTES + bytes + ROOM_BEHIND_BYTES);
  known.add(memory);
  return new Uint8Array(memory, ROOM_BEFORE_BYTES, bytes);
}

/** Whether a message lies in memory of {@link allocateMessage}, so that what is around it there is its own. */
export function hasRoomAround(message: Uint8Array): boolean {
  return known.has(message.buffer);
}
