// L1 over a backend that delivers invalidations.
import { until } from '../support/until.js';
import { isInMemory, manualLoader, type Open } from './open-caches.js';
import { TcpProxy } from './tcp-proxy.js';

export interface TierTarget {
  port(): number;
  url(address: string): string;
  /** Whether invalidations resume after a disconnect. */
  readonly resumes: boolean;
}

export function tierSuite(open: Open, target: TierTarget): void {
  let proxy: TcpProxy;
  beforeEach(async () => void (proxy = await TcpProxy.start(target.port())));
  afterEach(() => proxy.stop());
  const openReader = () => open({ url: target.url(proxy.address), l1: true, circuitBreaker: false });

  it('keeps its own writes and loads in L1', async () => {
    const cache = openReader();
    const writer = open({ l1: false, publish: !target.resumes });
    await cache.set('set', 1, { tags: ['t'] });
    await cache.getOrSet('loaded', () => 2);
    await cache.set('last', 'own');
    await writer.set('last', 'other');
    await until('all changes have arrived', async () => (await cache.get('last')) === 'other');
    expect([await isInMemory(cache, 'set'), await isInMemory(cache, 'loaded')]).toEqual([true, true]);
  });

  it('does not put the result of a slow read into L1 after an invalidation', async () => {
    const [reader, writer] = [openReader(), open({ l1: false })];
    await writer.set('k', 'slow value');
    await reader.set('last', 1);
    const held = proxy.holdReply('slow value');
    const reading = reader.get('k');
    const release = await held;
    await writer.set('k', 'new');
    await writer.delete('last');
    await until('the invalidations have arrived', () => reader.stats().items === 0);
    release();
    expect([await reading, await reader.get('k')]).toEqual(['slow value', 'new']);
  });

  it('does not wait for a load that another process has invalidated', async () => {
    const [reader, writer] = [openReader(), open({ l1: false })];
    const loader = manualLoader();
    const first = reader.getOrSet('k', loader.load);
    await loader.started;
    await reader.set('last', 1);
    await writer.deleteMany(['k', 'last']);
    await until('the invalidation has arrived', () => reader.stats().items === 0);
    await until('a new load runs', () => {
      reader.getOrSet('k', () => 'new').catch(() => {});
      return reader.stats().loads > 1;
    });
    loader.resolve('old');
    expect([await first, await reader.getOrSet('k', () => 'new')]).toEqual(['old', 'new']);
  });

  it(`has no stale entry after a disconnect, and ${target.resumes ? 'keeps' : 'drops'} untouched ones`, async () => {
    const [reader, writer] = [openReader(), open({ l1: false })];
    const keys = ['changed', 'deleted', 'tagged', 'untouched', 'last'];
    await reader.setMany(keys.map((key) => [key, 'old', { tags: [key] }]));
    await reader.namespace('nested').set('k', 'old');
    await reader.set('sync', 1);
    await writer.delete('sync');
    await until('earlier changes have arrived', async () => !(await reader.has('sync')));
    proxy.cut();
    await writer.set('changed', 'new');
    await writer.delete('deleted');
    await writer.deleteByTag('tagged');
    await writer.namespace('nested').clear();
    await writer.set('last', 'new');
    proxy.restore();
    await until(
      'L1 has caught up',
      async () => (await reader.health()).status === 'ok' && (await reader.get('last')) === 'new',
    );
    expect(await isInMemory(reader, 'untouched')).toBe(target.resumes);
    expect(await reader.getMany(keys)).toEqual(['new', undefined, undefined, 'old', 'new']);
    expect(await reader.namespace('nested').get('k')).toBeUndefined();
    expect(reader.stats().l1Resets).toBe(target.resumes ? 0 : 2);
  });
}
