// The packed cache library under further module resolutions, and in further programs under examples/.
import { readText } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { command } from './backend-servers.js';
import { fileNeeds } from '../support/prerequisites.js';
import { NODE, run, RUN_LIMIT_MS, TSC, usePackedLibrary } from './packed-library.js';

fileNeeds('redis-server');

const { redis, respPort, hypercacheUrl, example, serve, compilesUnder } = usePackedLibrary();

describe('the packed library', () => {
  compilesUnder('node16', 'node16', ['typed.mts', 'typed.cts']);
  compilesUnder('bundler', 'preserve', ['typed.ts']);
});

describe('the examples', () => {
  it(
    'Nest serves from L1, and an update invalidates tags in another instance',
    async () => {
      const [, alter] = /^redis-cli STORE (ALTER .*)$/m.exec(readText('examples/nest-tiers/README.md'))!;
      await command(respPort(), 'STORE', ...alter.split(' '));
      const project = example('nest-tiers');
      await run(project, [process.execPath, TSC]);
      const [writer, reader] = await Promise.all([1, 2].map(() => serve(project, 'dist/main.js', hypercacheUrl())));
      for (const app of [writer, reader]) {
        await until('L1 receives invalidations', async () => (await app.get('/cache')).status === 'ok');
      }
      const kettle = { id: 1, name: 'Kettle', price: 30 };
      const teapot = { id: 2, name: 'Teapot', price: 18 };
      expect(await writer.get('/products')).toEqual([kettle, teapot]);
      expect(await writer.get('/products/1')).toEqual(kettle);
      await eventually('the second instance has the product in L1', async () => {
        expect(await reader.get('/products/1')).toEqual(kettle);
        expect((await reader.get('/cache')).memoryHits).toBeGreaterThan(0);
      });
      expect((await reader.get('/cache')).loads).toBe(0);
      expect(await reader.get('/products?maxPrice=20')).toEqual([teapot]);
      expect(await reader.get('/products/2')).toEqual(teapot);

      expect(await writer.put('/products/1', { price: 15 })).toBe(200);
      await eventually('the second instance has the new price', async () => {
        expect(await reader.get('/products/1')).toEqual({ ...kettle, price: 15 });
        expect(await reader.get('/products?maxPrice=20')).toEqual([{ ...kettle, price: 15 }, teapot]);
      });
      const { loads } = await reader.get('/cache');
      expect(await reader.get('/products/2')).toEqual(teapot);
      expect((await reader.get('/cache')).loads).toBe(loads);
      expect((await reader.send('/products/9')).status).toBe(404);
      await Promise.all([writer.stop(), reader.stop()]);
    },
    RUN_LIMIT_MS,
  );

  it(
    'the migration copies values and TTLs, and keeps concurrent writes',
    async () => {
      const variables = { REDIS_URL: `redis://${redis().address}`, HYPERCACHE_URL: hypercacheUrl() };
      const output = await run(example('redis-to-hypercache'), [NODE, 'main.js'], variables);
      expect(readText('examples/redis-to-hypercache/README.md')).toContain(`\`\`\`\n${output}\`\`\``);
      expect(output).toContain('dual-write: 0 keys differ');
      expect(await command(respPort(), 'keys', 'hc:migration-example::*')).toHaveLength(99);
      expect(await command(respPort(), 'pttl', 'hc:migration-example::session:50')).toBeGreaterThan(3_000_000);
      expect(await command(redis().port, 'get', 'migration-example:session:1')).toBe('{"visits":2}');
    },
    RUN_LIMIT_MS,
  );
});
