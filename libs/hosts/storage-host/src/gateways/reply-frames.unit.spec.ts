import { ManualNetwork } from '#libs/testing/test-ports';
import { ReplyWriter } from '#libs/protocol/resp';
import { bytesOf } from '#libs/protocol/wire';
import { ReplyFrames } from './reply-frames.js';

const SLAB_BYTES = 1024 * 1024;
const FRAME_BYTES = SLAB_BYTES / 8;

function makeFrames() {
  const bus = new ManualNetwork().bus();
  const frames = new ReplyFrames(bus);
  const writer = new ReplyWriter(FRAME_BYTES);
  const send = (mark: number, length = FRAME_BYTES): Uint8Array => {
    writer.reset();
    writer.raw(new Uint8Array(length).fill(mark));
    const frame = bytesOf(frames.copy(writer));
    frames.publish('replies', frame, frame, {});
    return frame;
  };
  return { bus, frames, send };
}

describe('ReplyFrames', () => {
  it('reuses the memory of frames once the bus has read them', () => {
    const { bus, send } = makeFrames();
    bus.isDrained = true;
    const buffers = new Set(Array.from({ length: 100 }, (_, i) => send(i).buffer));
    expect(buffers.size).toBeLessThanOrEqual(2);
  });

  it('overwrites a short frame only after a rewind, and only once the bus has read it', () => {
    const { bus, frames, send } = makeFrames();
    const first = send(1, 20);
    frames.rewind();
    send(2, 20);
    bus.isDrained = true;
    send(3, 20);
    expect(first[0]).toBe(1);
    frames.rewind();
    send(4, 20);
    expect(first[0]).toBe(4);
  });

  it('does not reuse memory that the bus may still read', () => {
    const { send } = makeFrames();
    const frames = Array.from({ length: 200 }, (_, i) => send(i));
    expect(frames.every((frame, i) => frame.every((byte) => byte === i))).toBe(true);
  });
});
