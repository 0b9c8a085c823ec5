/** Values and helpers for the specs of engines that compress. */
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { StoreEngine } from '../store-engine.js';
import type { StoreEngineOptions } from '../engine-options.js';
import type { CompressionMode } from './compression.js';
import { PlainValues } from './plain-values.js';

/** The greatest target that gives the shortest samples, so that a few values suffice for a dictionary. */
const TARGET_BYTES = 256 * 1024;
const MAX_STEPS = 10_000;
const WORDS = ['{"customer":', '"address"', 'Harbour Street', ',"items":[', 'quantity', 'delivered', '"price":', 'EUR'];

export function engineIn(mode: CompressionMode, options: StoreEngineOptions): StoreEngine {
  if (mode === 'off') return new StoreEngine(options);
  const engine = new StoreEngine({ plainValues: new PlainValues(DEFLATE_CODEC, 0), ...options });
  engine.compression!.setMode(mode);
  engine.compression!.targetBytes = TARGET_BYTES;
  return engine;
}

/** Returns text that shrinks, and shrinks further with a dictionary. */
export function textOf(length: number, seed = length): string {
  let text = '';
  for (let state = seed + 1; text.length < length; text += WORDS[state >>> 29]) state = next(state);
  return text.slice(0, length);
}

export function noiseOf(length: number, seed = length): string {
  let state = seed + 1;
  return String.fromCharCode(...Array.from({ length }, () => (state = next(state)) >>> 24));
}

function next(state: number): number {
  return (Math.imul(state, 1_664_525) + 1_013_904_223) | 0;
}

export function dictionaryBytesOf(engine: StoreEngine): number {
  return engine['entries'].dictionaries.usedBytes;
}

/** Compresses until no work is left. */
export function compressAll(engine: StoreEngine): void {
  const { compression } = engine;
  for (let steps = 0; compression?.hasWork || compression?.isRenewing; steps++) {
    if (steps === MAX_STEPS) throw new Error('compression does not end');
    engine.compress(500);
  }
}

/** Checks that an engine without entries keeps no dictionary through a renewal. */
export function expectNothingCompressed(engine: StoreEngine): void {
  engine.compression?.renew();
  compressAll(engine);
  const { compressedEntries } = engine.stats();
  expect([compressedEntries, engine.savedBytes, dictionaryBytesOf(engine)]).toEqual([0, 0, 0]);
}
