// The packed cache library: installed in an empty project, loaded, type-checked, and used by an example.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../support/source-tree.js';
import { command, startRedis } from './backend-servers.js';
import { fileNeeds } from '../support/prerequisites.js';
import { NAME, NODE, run, RUN_LIMIT_MS, TSC, usePackedLibrary } from './packed-library.js';

fileNeeds('redis-server');

const INTEGRATIONS = {
  keyv: 'createKeyvStore',
  nest: 'HyperCacheModule',
  opentelemetry: 'traceCache',
  prometheus: 'registerMetrics',
};

const { empty, packedFiles, redis, respPort, projectWith, example, serve, compilesUnder } = usePackedLibrary();

describe('the packed library', () => {
  it('holds only its own code, declarations and documents, and installs no peer', () => {
    const others = packedFiles().filter((path) => !/^dist\/[\w/-]+\.(js|d\.c?ts)$/.test(path));
    expect(others.toSorted()).toEqual(['LICENSE', 'README.md', 'package.json']);
    const installed = (path: string) => readFileSync(join(empty(), 'node_modules', NAME, path), 'utf8');
    expect(installed('LICENSE')).toBe(readText('LICENSE'));
    expect(packedFiles().filter((path) => installed(path).includes('#libs/'))).toEqual([]);
    const packages = readdirSync(join(empty(), 'node_modules')).filter((name) => !name.startsWith('.'));
    expect(packages).toEqual(['@hypercache', '@types', 'devalue', 'undici-types']);
  });

  it.each([
    ['import', 'use.mjs', `import { createCache } from '${NAME}';`],
    ['require', 'use.cjs', `const { createCache } = require('${NAME}');`],
  ])('works with %s, and names a missing client', async (_, file, load) => {
    const use = `
      try { createCache('redis://${redis().address}'); } catch (error) { console.log(error.code); }
      const cache = createCache('memory://', { codec: 'lossless' });
      cache.getOrSet('a', () => ({ n: 1n }), '1m').then(() => cache.get('a')).then(console.log);`;
    writeFileSync(join(empty(), file), load + use);
    expect(await run(empty(), [NODE, file])).toBe('MISSING_DEPENDENCY\n{ n: 1n }\n');
  });

  it('gives import and require the same integrations', async () => {
    const { peerDependencies } = JSON.parse(readText('libs/cache/package.json'));
    const project = projectWith('peers', Object.keys(peerDependencies));
    const script = `(async () => {
      for (const [path, name] of ${JSON.stringify(Object.entries(INTEGRATIONS))}) {
        const required = require('${NAME}/' + path)[name];
        console.log(required.name, required === (await import('${NAME}/' + path))[name]);
      }
    })();`;
    writeFileSync(join(project, 'use.cjs'), script);
    const lines = Object.values(INTEGRATIONS).map((name) => `${name} true\n`);
    expect(await run(project, [NODE, 'use.cjs'])).toBe(lines.join(''));
  });

  compilesUnder('nodenext', 'nodenext', ['typed.mts', 'typed.cts']);

  it(
    'has the same types in CommonJS and ES modules under node16',
    async () => {
      const project = projectWith('mixed', ['keyv', 'prom-client', '@opentelemetry/api', '@types/node']);
      const shared = `import { createCache } from '${NAME}';
        import { createKeyvStore } from '${NAME}/keyv';
        import { traceCache } from '${NAME}/opentelemetry';
        import { registerMetrics } from '${NAME}/prometheus';
        export const cache = createCache('memory');
        createKeyvStore(cache), traceCache(cache), registerMetrics(cache);`;
      const main = `import type { Cache } from '${NAME}';
        import { createKeyvStore } from '${NAME}/keyv';
        import { cache } from './shared.cjs';
        const same: Cache = cache;
        console.log(await createKeyvStore(same).set('k', 'v'));`;
      writeFileSync(join(project, 'shared.cts'), shared);
      writeFileSync(join(project, 'main.mts'), main);
      await run(project, [process.execPath, TSC, '--module', 'node16', '--strict', '--skipLibCheck', 'main.mts']);
      expect(await run(project, [NODE, 'main.mjs'])).toBe('true\n');
    },
    RUN_LIMIT_MS,
  );

  it(
    "runs the README's example, which exits by itself",
    async () => {
      const project = projectWith('readme', ['ioredis']);
      const [, source] = /```js\n(import \{ createCache \} from '@hypercache\/cache';.*?)```/s.exec(
        readText('README.md'),
      )!;
      const adapted = source.replace('6379', `${respPort()}`);
      writeFileSync(join(project, 'main.mjs'), adapted);
      expect(await run(project, [NODE, 'main.mjs'])).toContain('Ada');
    },
    RUN_LIMIT_MS,
  );
});

describe('the examples', () => {
  it(
    'Express caches in Redis, and keeps serving without it',
    async () => {
      const server = await startRedis();
      try {
        const app = await serve(example('express-redis'), 'main.js', `redis://${server.address}`);
        const kettle = { id: '1', name: 'Kettle', price: 30 };
        expect(await Promise.all([1, 2, 3].map(() => app.get('/products/1')))).toEqual([kettle, kettle, kettle]);
        expect(await app.get('/products/1')).toEqual(kettle);
        expect(await (await app.send('/metrics')).text()).toMatch(/^hypercache_client_loads_total\{.*\} 1$/m);
        expect(await command(server.port, 'exists', 'hc:express-example::product:1')).toBe(1);
        expect((await app.send('/products/9')).status).toBe(404);
        expect(await app.put('/products/1', { price: 'free' })).toBe(400);
        expect(await app.put('/products/1', { price: 25 })).toBe(200);
        expect(await app.get('/products/1')).toEqual({ ...kettle, price: 25 });
        expect(await app.get('/health')).toEqual({ cache: 'ok' });

        await server.kill();
        expect(await app.get('/products/1')).toEqual({ ...kettle, price: 25 });
        expect(await app.get('/health')).toEqual({ cache: 'down' });
        expect(await app.stop()).toEqual([0, null]);
      } finally {
        await server.stop();
      }
    },
    RUN_LIMIT_MS,
  );
});
