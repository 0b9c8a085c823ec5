/** A Nest module that provides a cache, and the decorators that use it. */
import { type DynamicModule, type FactoryProvider, Inject, type ModuleMetadata } from '@nestjs/common';
import type { Backend } from '../backend.js';
import { Cache } from '../cache.js';
import type { BackendType } from '../config.js';
import { type CacheConfig, createCache } from '../create-cache.js';
import { ConfigError } from '../errors.js';
import { checkOptions, FUNCTION, isObject, rule } from '../rules.js';

export { attachCache, Cached, type CachedOptions } from './nest-cached.js';

/** The options of `createCache`, and the backend that they are for. */
export type HyperCacheModuleConfig = CacheConfig & {
  /** A backend type or your own backend. Default: the one that `url` names, or else `'memory'`. */
  backend?: BackendType | Backend | undefined;
};

/** A URL, a configuration, or an existing cache. */
export type HyperCacheModuleOptions = string | HyperCacheModuleConfig | Cache;

export interface HyperCacheModuleAsyncOptions extends Pick<ModuleMetadata, 'imports'> {
  inject?: FactoryProvider['inject'];
  useFactory: FactoryProvider<HyperCacheModuleOptions>['useFactory'];
}

const ARRAY = rule('an array', Array.isArray);
const ASYNC_RULES = { imports: ARRAY, inject: ARRAY, useFactory: FUNCTION };
const SHUTDOWN = Symbol('HyperCacheModule shutdown');

/**
 * A global module; import it once, in the root module. Its injection token is the class `Cache`. Each application
 * creates its own cache from a URL or a configuration. The cache, even an existing one, is closed in
 * `onApplicationShutdown`, so requests and `onModuleDestroy` hooks can use it until they finish.
 */
export class HyperCacheModule {
  static forRoot(options: HyperCacheModuleOptions = {}): DynamicModule {
    return HyperCacheModule.forRootAsync({ useFactory: () => options });
  }

  static forRootAsync(options: HyperCacheModuleAsyncOptions): DynamicModule {
    checkOptions(options, ASYNC_RULES, ConfigError);
    if (options?.useFactory === undefined) throw new ConfigError('forRootAsync needs the option "useFactory"');
    const { imports = [], inject = [], useFactory } = options;
    const provideCache = async (...dependencies: unknown[]): Promise<Cache> =>
      cacheOf(await useFactory(...dependencies));
    const provideShutdown = (cache: Cache): object => ({ onApplicationShutdown: () => cache.close() });
    return {
      module: HyperCacheModule,
      global: true,
      imports,
      providers: [
        { provide: Cache, inject, useFactory: provideCache },
        { provide: SHUTDOWN, inject: [Cache], useFactory: provideShutdown },
      ],
      exports: [Cache],
    };
  }
}

/** Injects the cache of `HyperCacheModule` into a constructor parameter or a property. */
export function InjectCache(): PropertyDecorator & ParameterDecorator {
  return Inject(Cache);
}

function cacheOf(options: HyperCacheModuleOptions): Cache {
  if (options instanceof Cache) return options;
  if (typeof options === 'string') return createCache(options);
  if (!isObject(options)) throw new ConfigError('HyperCacheModule needs a URL, a configuration or a cache');
  const { backend, ...config } = options as HyperCacheModuleConfig;
  if (backend !== undefined) return createCache(backend as string, config);
  const { url = 'memory', ...rest } = config;
  return createCache(url, rest);
}
