import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { InvalidArgumentError } from '../errors.js';
import { isName } from '../rules.js';
import { argumentsKey } from './arguments-key.js';

class Query {
  constructor(readonly page) {}
}
class Secret {
  #value;
  constructor(value) {
    this.#value = value;
  }
  reveal() {
    return this.#value;
  }
}
class Id extends Secret {
  toJSON() {
    return this.reveal();
  }
}

const hidden = new WeakMap();
class WithGetter {
  get id() {
    return hidden.get(this);
  }
}
class WithMethod {
  readonly kind = 'user';
  id() {
    return hidden.get(this);
  }
}

describe('argumentsKey', () => {
  it('is readable for simple arguments', () => {
    expect(argumentsKey([7, 'en', { tags: [true] }])).toBe('(7,"en",{"tags":[true]})');
  });

  it('separates arguments that JSON or String would confuse', () => {
    const values = [
      [undefined, null, 'null', NaN, Infinity, 0, -0, 1, '1', 1n, '1n', true, 'true', '', '\ud800', '\ufffd'],
      [[], [undefined], [null], [1], [1, 2], [[1], 2], '1,2', {}, { a: undefined }, { a: 1, b: 2 }, { b: 2, a: 1 }],
      [new Date(0), new Date(0).toJSON(), new Date(NaN), /a/, /a/g, new Set([1]), new Set([2]), new Map([[1, 2]])],
      [new Set([[1, 2]]), Buffer.of(1), Uint8Array.of(1), Int8Array.of(1), Uint8Array.of(1).buffer, Buffer.of(2)],
      [{ page: 1 }, new Query(1), new Query(2), new Id(1), new Id(2), new URL('a:1'), new URL('a:2')],
      [new URLSearchParams('a=1'), new URLSearchParams('a=2'), 'x'.repeat(9000), `${'x'.repeat(9000)}y`],
    ].flat(1);
    const keys = [[], [1, 2], ['a', 'b'], ['a","b'], ...values.map((value) => [value])].map(argumentsKey);
    expect(new Set(keys).size).toBe(keys.length);
    expect(keys.every(isName)).toBe(true);
  });

  it('gives equal keys only to equal arguments', () => {
    const text = fc.string({ unit: fc.constantFrom(...'a1,:"[]{}\\'), maxLength: 3 });
    const values = [text, fc.nat(1), fc.constantFrom(null, undefined, 1n)];
    const value = fc.anything({ key: text, values, maxDepth: 2, maxKeys: 2, withMap: true, withSet: true });
    const seen = new Map();
    fc.assert(
      fc.property(fc.array(value, { maxLength: 2 }), (args) => {
        const key = argumentsKey(args);
        expect(argumentsKey(structuredClone(args))).toBe(key);
        if (!seen.has(key)) seen.set(key, args);
        expect(isDeepStrictEqual(seen.get(key), args)).toBe(true);
      }),
      { numRuns: 1000 },
    );
  });

  const cycle = { self: {} };
  cycle.self = cycle;
  it.each([
    ['a function', { run() {} }],
    ['a symbol', Symbol('a')],
    ['a symbol property', { [Symbol('or')]: 1 }],
    ['a cycle', cycle],
    ['private fields', new Secret(1)],
    ['inherited private fields', new (class extends Secret {})(1)],
    ['state behind a getter', new WithGetter()],
    ['state behind a method', new WithMethod()],
    ['a subclass of a built-in class', new (class Zoned extends Date {})(0)],
    ['an array with properties', Object.assign([1], { page: 2 })],
    ['a map with properties', Object.assign(new Map(), { page: 2 })],
    ['a proxy', new Proxy({}, { get: () => 1 })],
    ['inherited data', Object.create({ page: 1 })],
    ['a promise', Promise.resolve(1)],
    ['an iterator', [1].values()],
  ])('rejects %s', (_, value) => {
    expect(() => argumentsKey([value])).toThrow(InvalidArgumentError);
  });
});
