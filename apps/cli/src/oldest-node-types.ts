// The type check rejects APIs that the oldest supported Node lacks, because `@types/node` and `lib` in tsconfig.json describe
// that Node. This file fails the check if an upgrade, or the declarations of a dependency, bring newer APIs back.
import type * as fs from 'node:fs';

type Has<T, Name> = Name extends keyof T ? true : false;
type None<T extends readonly false[]> = T;

export type NewerApis = None<
  [
    Has<typeof fs, 'globSync'>,
    Has<ArrayBuffer, 'transfer'>,
    Has<ArrayConstructor, 'fromAsync'>,
    Has<ArrayIterator<unknown>, 'map'>,
    Has<ErrorConstructor, 'isError'>,
    Has<MapConstructor, 'groupBy'>,
    Has<Math, 'f16round'>,
    Has<ObjectConstructor, 'groupBy'>,
    Has<PromiseConstructor, 'try' | 'withResolvers'>,
    Has<RegExpConstructor, 'escape'>,
    Has<Set<unknown>, 'union'>,
    Has<Uint8Array, 'toBase64'>,
    Has<typeof globalThis, 'navigator'>,
  ]
>;
