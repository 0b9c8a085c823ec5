import fc from 'fast-check';
import { ByteWriter, crc16, registerInput, slotOfKey } from '#libs/foundation/kernel';
import { ABSENT } from '../records/entry-ref.js';
import { encodeEntryBody } from '../records/record.js';
import { StoreEngine } from '../store-engine.js';
import { PrefetchBatch } from './prefetch-batch.js';

const OFFSET = 3;
const BRACES_AND_NEIGHBOURS = [0x7a, 0x7b, 0x7c, 0x7d, 0xfb];
const keys = fc
  .array(fc.oneof(fc.nat(255), fc.constantFrom(...BRACES_AND_NEIGHBOURS)), { maxLength: 40, size: 'max' })
  .map((bytes) => Uint8Array.from(bytes));

function asInput(key: Uint8Array): Uint8Array {
  const input = new Uint8Array(OFFSET + key.length);
  input.set(key, OFFSET);
  registerInput(input, new DataView(input.buffer));
  return input;
}

describe('a key in the registered input, which is read by words', () => {
  const engine = new StoreEngine({ partitionCount: 1, hashSeed: 3, limitBytes: 1 << 24 });

  it('has the slot of its hash tag or its text, and the hash of a plain copy', () => {
    fc.assert(
      fc.property(keys, (key) => {
        const input = asInput(key);
        const open = key.indexOf(0x7b);
        const close = key.indexOf(0x7d, open);
        const hashed = open >= 0 && close > open + 1 ? key.subarray(open + 1, close) : key;
        expect(slotOfKey(input, OFFSET, key.length)).toBe(crc16(hashed, 0, hashed.length) % 16_384);
        expect(engine.hashOf(0, input, OFFSET, key.length)).toBe(engine.hashOf(0, key, 0, key.length));
      }),
      { numRuns: 2_000 },
    );
  });

  it('is stored whole, and differs from a prefetched key in any one byte', () => {
    fc.assert(
      fc.property(keys, (key) => {
        const input = asInput(key);
        const body = new ByteWriter();
        encodeEntryBody(body, 0, 0, 0, input, OFFSET, key.length, key, 0, 0);
        engine.applyClear(0, 0);
        engine.applySet(0, 1, body.buffer, 0, body.length);
        expect(engine.find(0, 0, input, OFFSET, key.length)).not.toBe(ABSENT);
        const batch = new PrefetchBatch();
        batch.add(0, 0, 0, key.length);
        engine.prefetch(batch, key);
        for (let i = 0; i < key.length; i++) {
          engine.expectPrefetched(0, 1);
          expect(engine.find(0, 0, asInput(key.with(i, key[i] ^ 1)), OFFSET, key.length)).toBe(ABSENT);
        }
      }),
    );
  });
});
