import { latin1Bytes } from '#libs/foundation/kernel';
import type { Codec } from '#libs/foundation/ports';

const NONE = new Uint8Array(0);
const TEXT = latin1Bytes('{"customer":"Harbour Street 12","items":[{"quantity":3,"price":"19.90 EUR"}],"paid":true}');
const DICTIONARY = Uint8Array.of(0, ...TEXT);

function noiseOf(length: number): Uint8Array {
  let state = length;
  return Uint8Array.from({ length }, () => (state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0) >>> 24);
}

export function codecContract(name: string, codec: Codec): void {
  const expectValue = (frame: Uint8Array, dictionary: Uint8Array, value: Uint8Array): void =>
    expect(Buffer.compare(codec.decompress(frame, dictionary), value)).toBe(0);

  describe(`${name} as Codec`, () => {
    it.each([0, 1, 64, 1_000, 65_536])('restores %i bytes of noise or zeros from the middle of a buffer', (length) => {
      const largest = noiseOf(32 * 1024).fill(0, 0, 1);
      for (const dictionary of [NONE, DICTIONARY, largest]) {
        for (const value of [noiseOf(length + 2).subarray(1, -1), new Uint8Array(length)]) {
          const frame = codec.compress(value, dictionary);
          const stored = new Uint8Array(frame.length + 2).fill(0xff);
          stored.set(frame, 1);
          expectValue(stored.subarray(1, -1), dictionary.slice(), value);
        }
      }
    });

    it('shortens a value with a dictionary that resembles it', () => {
      expect(codec.compress(TEXT, DICTIONARY).length).toBeLessThan(codec.compress(TEXT, NONE).length / 2);
    });

    it('makes frames that do not depend on earlier calls', () => {
      const frame = [...codec.compress(TEXT, NONE)];
      codec.compress(TEXT, DICTIONARY);
      expect([...codec.compress(TEXT, NONE)]).toEqual(frame);
    });

    it('uses the dictionary of each call, whatever the calls between', () => {
      const frame = Uint8Array.from(codec.compress(TEXT, DICTIONARY));
      codec.compress(noiseOf(65_536), noiseOf(DICTIONARY.length).fill(0, 0, 1));
      for (let others = 0; others < 100; others++) {
        expectValue(frame, DICTIONARY, TEXT);
        codec.compress(TEXT, noiseOf(32 * 1024 - others).fill(0, 0, 1));
      }
    });

    it('throws for a truncated frame, and keeps working', () => {
      const frame = Uint8Array.from(codec.compress(TEXT, NONE));
      expect(() => codec.decompress(frame.subarray(0, -5), NONE)).toThrow();
      expectValue(frame, NONE, TEXT);
    });
  });
}
