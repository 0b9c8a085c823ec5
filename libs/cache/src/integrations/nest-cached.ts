/** The method decorator `@Cached`. Nest injects the cache into each instance, so applications share no state. */
import { Inject } from '@nestjs/common';
import { Cache } from '../cache.js';
import { ConfigError, InvalidArgumentError } from '../errors.js';
import type { GetOrSetOptions } from '../options.js';
import { checkOptions, NAME, type Rule, rule, WRITE_RULES } from '../rules.js';
import { argumentsKey } from './arguments-key.js';
import { checkCache } from './checks.js';

// oxlint-disable-next-line typescript/no-explicit-any -- lets users write `key: (id) => ...` without a type
type AnyArguments = any[];

/** The options of `getOrSet`, and how a call maps to an entry. `A` is the method's parameter list. */
export interface CachedOptions<A extends unknown[] = AnyArguments> extends Omit<GetOrSetOptions, 'tags'> {
  /**
   * The key, used as it is, so `cache.delete(key)` removes the entry. The default is built from the class, the method
   * and the arguments, such as `UsersService.find(7,"en")`. It ignores the state of the instance, so pass a key if the
   * result depends on that state, for example on the request of a request-scoped provider.
   */
  key?: string | ((...args: A) => string) | undefined;
  /** Labels for `cache.deleteByTag`. */
  tags?: readonly string[] | ((...args: A) => readonly string[]) | undefined;
  /** Keeps the entries and their tags in `cache.namespace(namespace)`. */
  namespace?: string | undefined;
}

type AsyncMethod = (...args: AnyArguments) => PromiseLike<unknown>;
type CachedDecorator = <M extends AsyncMethod>(
  target: object,
  property: string | symbol,
  descriptor: TypedPropertyDescriptor<M>,
) => void;

const CACHE = Symbol('the cache of @Cached');
type Instance = { [CACHE]?: Cache } | undefined;

const orFunction = ({ expected, accepts }: Rule): Rule =>
  rule(`${expected}, or a function`, (value) => typeof value === 'function' || accepts(value));
const RULES = { ...WRITE_RULES, key: orFunction(NAME), tags: orFunction(WRITE_RULES.tags), namespace: NAME };

/** For each cache, the class that uses each prefix of default keys. */
const prefixOwners = new WeakMap<Cache, Map<string, unknown>>();

/**
 * Runs an async method of a provider or controller through `cache.getOrSet`. A hit returns the result as the codec
 * decodes it: by default, a class instance becomes a plain object. Errors and `undefined` are not cached.
 *
 * The call rejects with `InvalidArgumentError` if no `key` is given and an argument has no faithful text form, such as a
 * function, a request or an instance of a class with getters, methods or private fields and no `toJSON`.
 */
export function Cached<A extends unknown[] = AnyArguments>(options?: CachedOptions<A>): CachedDecorator {
  checkOptions(options, RULES, ConfigError);
  const { key, tags, namespace, ...loadOptions } = options ?? {};
  return (target, property, descriptor) => {
    const method = descriptor?.value;
    if (typeof method !== 'function' || typeof target === 'function') {
      throw new ConfigError(`@Cached applies only to instance methods, and "${String(property)}" is not one`);
    }
    const label = `${target.constructor.name}.${String(property)}`;
    const defaultKey = (instance: object, root: Cache, args: unknown[]): string => {
      // Subclasses get their own entries. The label keeps an override apart from the method that it calls with `super`.
      const owner = instance.constructor;
      const prefix = owner === target.constructor ? label : `${owner.name}/${label}`;
      claimPrefix(root, namespace, prefix, owner);
      return prefix + argumentsKey(args);
    };
    async function cached(this: Instance, ...args: A): Promise<unknown> {
      const root = this?.[CACHE];
      if (root === undefined) {
        throw new ConfigError(`${label} has no cache: let Nest construct the instance, or call attachCache on it`);
      }
      return (namespace === undefined ? root : root.namespace(namespace)).getOrSet(
        typeof key === 'function' ? key(...args) : (key ?? defaultKey(this!, root, args)),
        async () => checkedResult(label, await method!.apply(this, args)),
        { ...loadOptions, tags: typeof tags === 'function' ? tags(...args) : tags },
      );
    }
    copyMetadata(method, cached);
    descriptor.value = cached as AsyncMethod as typeof method;
    Inject(Cache)(target, CACHE);
  };
}

/**
 * Gives a cache to the `@Cached` methods of an instance that Nest does not construct: one from `useFactory` or
 * `useValue`, or one in a unit test. Returns the instance.
 */
export function attachCache<T extends object, V>(instance: T, cache: Cache<V>): T {
  checkCache(cache);
  return Object.assign(instance, { [CACHE]: cache });
}

/** Two classes with the same name would read each other's entries. */
function claimPrefix(cache: Cache, namespace: string | undefined, prefix: string, owner: unknown): void {
  let owners = prefixOwners.get(cache);
  if (owners === undefined) prefixOwners.set(cache, (owners = new Map()));
  const id = `${namespace ?? ''}\n${prefix}`;
  if (!owners.has(id)) owners.set(id, owner);
  if (owners.get(id) === owner) return;
  throw new ConfigError(`Two classes have a cached method named ${prefix}; give one a "namespace" or a "key"`);
}

/** A codec would store an Observable as an empty object. */
function checkedResult(label: string, result: unknown): unknown {
  if (typeof (result as { subscribe?: unknown } | null | undefined)?.subscribe !== 'function') return result;
  throw new InvalidArgumentError(`${label} returned an Observable, which cannot be cached; use firstValueFrom`);
}

/** Decorators such as `@Get` and `@UseGuards` keep their metadata on the function that `@Cached` replaces. */
function copyMetadata(from: AsyncMethod, to: AsyncMethod): void {
  for (const name of Reflect.getOwnMetadataKeys(from)) {
    Reflect.defineMetadata(name, Reflect.getOwnMetadata(name, from), to);
  }
  Object.defineProperties(Object.assign(to, from), { name: { value: from.name }, length: { value: from.length } });
}
