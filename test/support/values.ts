// Values for specs that fill a store.
import { randomBytes } from 'node:crypto';
import { SeededRng } from '#libs/testing/test-ports';

type Draw = (bound: number) => number;

const KINDS: readonly ((draw: Draw) => string)[] = [
  (draw) => `{"id":${draw(1e6)},"email":"user${draw(1e4)}@example.com","roles":["reader"],"visits":${draw(500)}}`,
  (draw) => `<li class="product"><a href="/products/${draw(1e5)}">Product ${draw(1e3)}</a><b>${draw(900)} EUR</b></li>`,
  (draw) => `level=info method=GET path=/api/orders/${draw(1e6)} status=200 duration=${draw(900)}ms try=${draw(9)};`,
];

/** Returns a text of at least `bytes` that compresses as real data does. The kinds are JSON, HTML and log lines. */
export function compressible(seed: number, kind = 0, bytes = 600): string {
  const rng = new SeededRng(Math.imul(seed + 1, 0x9e3779b1));
  let text = '';
  while (text.length < bytes) text += KINDS[kind]((bound) => rng.nextU32() % bound);
  return text;
}

/** Returns random bytes as Latin-1 text. A store cannot compress them. */
export function noise(bytes: number): string {
  return randomBytes(bytes).toString('latin1');
}
