import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Spool } from './spool.js';

const LIMITS = { memoryBytes: 100, fileBytes: 300, totalBytes: 2_000, readBytes: 70 };

describe('a spool', () => {
  it('keeps the order of bytes while it moves between memory and files', async () => {
    const spool = new Spool(LIMITS);
    const chunks = Array.from({ length: 400 }, (_, i) => randomBytes(1 + ((i * 37) % 90)));
    const received: Uint8Array[] = [];
    const reading = (async () => {
      for await (const chunk of spool.read()) received.push(chunk);
    })();
    for (const [i, chunk] of chunks.entries()) {
      await spool.write(chunk);
      // Now and then the reader catches up, so that the spool returns to memory.
      const written = i % 100 === 50 ? Buffer.concat(chunks.slice(0, i + 1)).length : 0;
      while (Buffer.concat(received).length < written) await nextTurn();
    }
    spool.complete();
    await reading;
    await spool.close();
    expect(Buffer.concat(received).equals(Buffer.concat(chunks))).toBe(true);
  });

  it('makes the writer wait at its limit, until bytes are read', async () => {
    const spool = new Spool(LIMITS);
    for (let i = 0; i < 20; i++) await spool.write(new Uint8Array(100));
    const events: string[] = [];
    const writing = spool.write(new Uint8Array(1)).then(() => events.push('written'));
    for (let i = 0; i < 20; i++) await nextTurn();
    events.push('read');
    await spool.read().next();
    await writing;
    await spool.close();
    expect(events).toEqual(['read', 'written']);
  });
});
