// HyperCacheModule and @Cached in real Nest applications.
import { Controller, Get, Header, Injectable, Module, Param, ParseIntPipe, Scope } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { of } from 'rxjs';
import { Cache, CacheClosedError, ConfigError, createCache, InvalidArgumentError } from '../index.js';
import { attachCache, Cached, HyperCacheModule, InjectCache } from './nest.js';

const OPTIONS = { logger: false, abortOnError: false } as const;

@Injectable()
class Users {
  calls = 0;
  savedAtDestroy = false;

  constructor(@InjectCache() readonly cache: Cache) {}

  @Cached({ ttl: 60_000, tags: (id) => [`user:${id}`] })
  async find(id: unknown) {
    return { id, call: ++this.calls };
  }

  @Cached({ key: (id: number) => `name:${id}`, namespace: 'names' })
  async name(id: number, _log?: () => void) {
    if (++this.calls === 1 && id < 0) throw new RangeError('negative');
    return `user ${id}`;
  }

  async onModuleDestroy() {
    await this.cache.set('last', 1);
    this.savedAtDestroy = true;
  }
}

@Injectable({ scope: Scope.REQUEST })
class Admins extends Users {
  @Cached()
  override async find(id: unknown) {
    return { ...(await super.find(id)), isAdmin: true };
  }
}

@Controller('pages')
class Pages {
  calls = 0;

  @Cached()
  @Get('inner/:id')
  @Header('x-kept', 'inner')
  async inner(@Param('id', ParseIntPipe) id: number) {
    return { id, call: ++this.calls };
  }

  @Get('outer/:id')
  @Header('x-kept', 'outer')
  @Cached()
  async outer(@Param('id', ParseIntPipe) id: number) {
    return { id, call: ++this.calls };
  }
}

@Module({ providers: [Users, Admins], controllers: [Pages] })
class Feature {}

const apps: { close(): Promise<void> }[] = [];
afterEach(() => Promise.all(apps.splice(0).map((app) => app.close())));

function rootOf(...imports) {
  return { module: class Root {}, imports: [Feature, ...imports] };
}

async function start(root = rootOf(HyperCacheModule.forRoot())) {
  const app = await NestFactory.createApplicationContext(root, OPTIONS);
  apps.push(app);
  return app;
}

describe('HyperCacheModule', () => {
  it.each([
    ['a URL', () => 'memory://?namespace=shop'],
    ['a URL with options', () => ({ url: 'memory://', namespace: 'shop' })],
    ['a backend type', () => ({ backend: 'memory' as const, namespace: 'shop' })],
    ['a cache', () => createCache<string>('memory', { namespace: 'shop' })],
  ])('provides a cache from %s, and closes it last', async (_, options) => {
    const app = await start(rootOf(HyperCacheModule.forRoot(options())));
    const users = app.get(Users);
    expect(users.cache.name).toBe('shop');
    await apps.pop()!.close();
    expect(users.savedAtDestroy).toBe(true);
    await expect(users.cache.get('last')).rejects.toThrow(CacheClosedError);
  });

  it('takes its options from other providers', async () => {
    const settings = { module: class Settings {}, providers: [{ provide: 'NAME', useValue: 'x' }], exports: ['NAME'] };
    const useFactory = async (namespace: string) => ({ namespace });
    const app = await start(
      rootOf(HyperCacheModule.forRootAsync({ imports: [settings], inject: ['NAME'], useFactory })),
    );
    expect(app.get(Cache).name).toBe('x');
  });

  it('gives each application its own cache', async () => {
    const root = rootOf(HyperCacheModule.forRoot());
    const [first, second] = [await start(root), await start(root)];
    await first.get(Users).find(0);
    expect(await first.get(Users).find(1)).toEqual({ id: 1, call: 2 });
    expect(await second.get(Users).find(1)).toEqual({ id: 1, call: 1 });
    await apps.shift()!.close();
    expect(await second.get(Users).find(1)).toEqual({ id: 1, call: 1 });
  });

  it('fails at start for bad options, or if it is not imported', async () => {
    await expect(start(rootOf(HyperCacheModule.forRoot({ ttl: -1 })))).rejects.toThrow(ConfigError);
    await expect(start(rootOf(HyperCacheModule.forRootAsync({ useFactory: () => null! })))).rejects.toThrow(
      ConfigError,
    );
    expect(() => HyperCacheModule.forRootAsync({} as never)).toThrow('useFactory');
    const alone = { module: class Root {}, imports: [], controllers: [Pages] };
    await expect(start(alone)).rejects.toThrow(/can't resolve dependencies of the Pages/);
  });
});

describe('@Cached', () => {
  it('runs the method once per argument list, until its tag is deleted', async () => {
    const users = (await start()).get(Users);
    const results = await Promise.all([users.find(1), users.find(1), users.find('1')]);
    expect(results.map(({ call }) => call)).toEqual([1, 1, 2]);
    expect(await users.cache.get('Users.find(1)')).toEqual({ id: 1, call: 1 });
    await users.cache.deleteByTag('user:1');
    expect((await users.find(1)).call).toBe(3);
    await expect(users.find(() => {})).rejects.toThrow(InvalidArgumentError);
  });

  it('uses the given key and namespace, and does not cache errors', async () => {
    const users = (await start()).get(Users);
    await expect(users.name(-1)).rejects.toThrow(RangeError);
    expect(await users.name(-1, () => {})).toBe('user -1');
    expect(await users.cache.namespace('names').get('name:-1')).toBe('user -1');
  });

  it('keeps a request-scoped subclass apart from its base class', async () => {
    const app = await start();
    await app.get(Users).find(0);
    await app.get(Users).find(1);
    const [first, second] = [await app.resolve(Admins), await app.resolve(Admins)];
    expect(await first.find(1)).toEqual({ id: 1, call: 1, isAdmin: true });
    expect(await second.find(1)).toEqual({ id: 1, call: 1, isAdmin: true });
    expect(second.calls).toBe(0);
  });

  it('keeps the routes, pipes and headers of a controller, in either order', async () => {
    const app = await NestFactory.create(rootOf(HyperCacheModule.forRoot()), OPTIONS);
    apps.push(app);
    await app.listen(0, '127.0.0.1');
    const replies: unknown[] = [];
    for (const path of ['inner/1', 'inner/1', 'outer/1', 'outer/1']) {
      const response = await fetch(`${await app.getUrl()}/pages/${path}`);
      replies.push([response.headers.get('x-kept'), await response.json()]);
    }
    const [inner, outer] = ['inner', 'outer'].map((name, at) => [name, { id: 1, call: at + 1 }]);
    expect(replies).toEqual([inner, inner, outer, outer]);
    expect([Pages.prototype.inner.name, Pages.prototype.inner.length]).toEqual(['inner', 1]);
  });

  const defineService = (result: unknown) => {
    class Service {
      @Cached()
      async read() {
        return result;
      }
    }
    return new Service();
  };

  it('needs attachCache outside Nest', async () => {
    const service = defineService(1);
    await expect(service.read()).rejects.toThrow('Service.read has no cache');
    expect(await attachCache(service, createCache('memory')).read()).toBe(1);
  });

  it('refuses to mix the entries of two classes with one name', async () => {
    const cache = createCache('memory');
    await attachCache(defineService(1), cache).read();
    await expect(attachCache(defineService(2), cache).read()).rejects.toThrow('Two classes');
  });

  it('rejects an Observable, bad options and static methods', async () => {
    await expect(attachCache(defineService(of(1)), createCache('memory')).read()).rejects.toThrow('Observable');
    expect(() => Cached({ ttl: 0 })).toThrow(ConfigError);
    expect(() => Cached({ key: 1 as never })).toThrow('"key"');
    expect(() => Cached()(Users, 'create', { value: async () => {} })).toThrow('only to instance methods');
  });
});
