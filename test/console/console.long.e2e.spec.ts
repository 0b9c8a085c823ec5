// The web console in Chromium: further editors, large collections and lists, a gateway that hangs, and a cluster that drains and loses nodes.
import type { Page } from 'playwright-core';
import { screenshot } from '../support/browser.js';
import { RawConnection } from '../support/raw-connection.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { HTML_KEY, HTML_VALUE, LIMIT_MS, PASSWORD, scenario, useConsole } from './console-driver.js';

fileNeeds('nats-server', 'chromium');

let page: Page;
let redis: RawConnection;
const {
  onStandalone,
  onNewCluster,
  run,
  card,
  dialog,
  button,
  row,
  goTo,
  submit,
  confirm,
  showKey,
  visit,
  refused,
  search,
  commandInput,
  enter,
  paste,
  holding,
  atWidth,
  namesIn,
  logIn,
} = useConsole((opened) => ({ page, redis } = opened));

describe('the console of a standalone server', () => {
  onStandalone();
  beforeAll(async () => {
    await logIn('default', PASSWORD);
    await button('Log out default').waitFor();
  }, LIMIT_MS);

  scenario('edits a JSON document, and refuses invalid text and a changed value', async () => {
    await run('JSON.SET order $ {"id":9223372036854775807,"items":[1,2]}');
    await run('EXPIRE order 3600');
    await showKey('order');
    await button('Edit').click();
    const text = await dialog().getByLabel('JSON').inputValue();
    await submit('Save', { JSON: `${text},` });
    await dialog().getByText('This is not valid JSON').waitFor();
    await screenshot(page, 'document-editor');
    await confirm('Save', { JSON: text.replace('items', 'lines') });
    const showPath = async (path: string, shown: string) => {
      await page.getByLabel('JSON path').fill(path);
      await button('Show').click();
      await card('Selected key').getByText(shown, { exact: true }).waitFor();
    };
    await showPath('$.lines[*]', '[ 1, 2 ]');
    expect(await button('Edit').count()).toBe(0);
    await showPath('$.lines[1]', '[ 2 ]');
    await button('Edit').click();
    expect(await dialog().getByLabel('JSON').inputValue()).toBe('2');
    await run('JSON.SET order $.lines[1] 3');
    await submit('Save', { JSON: '4' });
    await dialog().getByText('has changed since').waitFor();
    await run('JSON.SET order $.lines[1] 2');
    await confirm('Save');
    expect(await run('JSON.GET order')).toBe('{"id":9223372036854775807,"lines":[1,4]}');
    expect(await run('TTL order')).toBeGreaterThan(0);
    await run('DEL order');
  });

  scenario(
    'shows field expiries, the settings of filters and sketches, and the newest stream entry first',
    async () => {
      await run('HSETEX codes EX 864000 FIELDS 1 pin 1');
      await run('BF.RESERVE seen 0.001 5000');
      for (const year of [2020, 2021]) await run(`XADD log ${Date.UTC(year, 5, 15)}-0 a b`);
      await showKey('codes');
      await row('Selected key', 'pin').getByText('10 d').waitFor();
      await showKey('seen');
      await row('Selected key', 'Error rate').getByText('0.1 %').waitFor();
      await row('Selected key', 'Capacity').getByText('5,000').waitFor();
      await run('CMS.INITBYDIM views 2000 7');
      await showKey('views');
      await row('Selected key', 'Width').getByText('2,000').waitFor();
      await showKey('log');
      const firstRow = card('Selected key').locator('tbody tr').first();
      await firstRow.getByText('2021-06-1').waitFor();
      await screenshot(page, 'stream-times');
      await button('Oldest first').click();
      await firstRow.getByText('2020-06-1').waitFor();
      await run('DEL codes seen log');
    },
  );

  scenario('plots a time series', async () => {
    await run('TS.CREATE heat LABELS room hall');
    const samples = Array.from({ length: 600 }, (_, i) => `heat ${1.7e12 + 60_000 * i} ${Math.sin(i / 50) - 0.5}`);
    await run(`TS.MADD ${samples.join(' ')}`);
    await showKey('heat');
    await card('Selected key').getByText('600 samples').waitFor();
    await card('Selected key').locator('.chart canvas').waitFor();
    await row('Selected key', 'room').getByText('hall').waitFor();
    await screenshot(page, 'time-series');
    await run('DEL heat');
  });

  scenario('creates, edits and drops a store', async () => {
    await goTo('Stores');
    const create = async (name: string, choices: Record<string, string> = {}): Promise<unknown> => {
      await button('New store').click();
      for (const [field, label] of Object.entries(choices)) await dialog().getByLabel(field).selectOption({ label });
      const [request] = await Promise.all([
        page.waitForRequest((each) => each.method() === 'POST' && each.url().endsWith('/stores')),
        confirm('Create', { Name: name }),
      ]);
      await card(`Settings of ${name}`).waitFor();
      return request.postDataJSON();
    };
    const evicting = { 'When the store is full': 'Evict entries, as a cache does' };
    expect(await create('pages', evicting)).toEqual({ name: 'pages', policy: 'sieve' });
    expect(await create('visits', { Type: 'session' })).toEqual({ name: 'visits', type: 'session' });
    expect(await create('web')).toEqual({ name: 'web', policy: 'noeviction' });
    for (const name of ['pages', 'visits']) expect(await run(`STORE DROP ${name}`)).toBe('OK');
    await button('Edit', card('Settings of web')).click();
    await submit('Save', { 'Memory limit per node': '5' });
    await dialog().getByRole('alert').waitFor();
    await screenshot(page, 'store-edit');
    await confirm('Save', { 'Memory limit per node': '8mb' });
    await card('Settings of web').getByText('Memory limit per node8 MiB').waitFor();
    expect((await card('Settings of web').locator('dt').allTextContents()).join()).not.toContain('_');
    await screenshot(page, 'stores');
    await button('Drop').click();
    await submit('Drop store');
    await dialog().getByText('Type web to confirm.').waitFor();
    await confirm('Drop store', { 'Type the name of the store': 'web' });
    expect(await run('SELECT web')).toMatch(/^-/);
  });

  scenario('names a refused field, warns of a limit below the usage, and reports the full store', async () => {
    await run('STORE CREATE tight');
    await run('SELECT tight');
    await redis.run('SET', 'large', 'x'.repeat(1_200_000));
    await run('SELECT default');
    await eventually(
      'the usage is reported',
      async () => expect(String(await run('STORE INFO tight'))).toContain(',items,1,'),
      60_000,
    );
    await visit('stores?store=tight');
    await button('Edit', card('Settings of tight')).click();
    await submit('Save', { 'Idle TTL': '1h' });
    await refused('Save anyway', 'Idle TTL 1 h: is for stores of type session');
    await button('Edit', card('Settings of tight')).click();
    await submit('Save', { 'Memory limit per node': '1mb' });
    await dialog().getByText('At its limit of 1 MiB, writes that need memory are refused.').waitFor();
    await confirm('Save anyway');
    await row('Stores', 'tight').getByText('full').waitFor();
    await visit('overview');
    await page.getByText('Full stores: tight.').waitFor();
    await card('Nodes').getByText('degraded').waitFor();
    await run('STORE DROP tight');
  });

  scenario('lists the search indexes and runs a query', async () => {
    await run('FT.CREATE items PREFIX 1 item: SCHEMA name TEXT');
    await redis.run('HSET', 'item:1', 'name', 'Green teas', HTML_KEY, HTML_VALUE);
    await goTo('Search');
    await page.getByLabel('Query').fill('(tea');
    await button('Search').click();
    await page.getByRole('alert').filter({ hasText: 'Syntax error' }).waitFor();
    await page.getByLabel('Query').fill('tea');
    await button('Search').click();
    expect(await row('Search indexes', 'item:1').textContent()).toContain('Green teas');
    await run('FT.DROPINDEX items DD');
  });

  scenario('searches large collections, in both orders', async () => {
    const names = Array.from({ length: 3000 }, (_, index) => (index % 1400 === 7 ? `Rare-${index}` : `n-${index}`));
    await redis.run('RPUSH', 'queue', ...names);
    await redis.run('ZADD', 'ranks', ...names.flatMap((name, index) => [String(index), name]));
    await redis.run('SADD', 'members', ...names);
    const found = () =>
      card('Selected key')
        .getByText(/^Rare-/)
        .allTextContents();
    const rare = ['Rare-7', 'Rare-1407', 'Rare-2807'];
    for (const [key, order] of [['members'], ['ranks', 'Highest first'], ['queue', 'Tail first']]) {
      await showKey(key);
      await page.getByLabel('Text in an element').fill('rARE');
      await button('Find').click();
      await page.getByText('Searched 3,000 elements.').waitFor();
      expect((await found()).toSorted()).toEqual(rare.toSorted());
      if (order === undefined) continue;
      await button(order).click();
      await eventually('the order is reversed', async () => expect(await found()).toEqual(rare.toReversed()), 60_000);
    }
    await screenshot(page, 'search');
    await button('Edit', row('Selected key', 'Rare-1407')).click();
    await confirm('Save', { Value: 'edited' });
    expect(await run('LINDEX queue 1407')).toBe('edited');
    await run('DEL queue ranks members');
  });

  scenario('pages through many keys, and shrinks a page of huge elements', async () => {
    await run('SELECT 1');
    await redis.run('MSET', ...Array.from({ length: 250 }, (_, index) => [`many:${index}`, 'v']).flat());
    await redis.run('RPUSH', 'huge', 'a'.repeat(4_000_000), 'b'.repeat(4_000_000));
    await run('SELECT 0');
    await page.evaluate(`location.hash = '#/keys?store=default&database=1&key=${btoa('huge').replaceAll('=', '')}'`);
    await row('Selected key', 'aaaa').getByText('3.81 MiB').waitFor();
    await button('Next', card('Selected key')).click();
    await row('Selected key', 'bbbb').waitFor();
    const seen = new Set<string>();
    await until(
      'every key has been listed',
      async () => {
        await card('Keys').getByText('on this page').waitFor();
        for (const key of await card('Keys').getByRole('link').allTextContents()) seen.add(key);
        await button('Next', card('Keys')).press('Enter');
        return seen.size === 251;
      },
      60_000,
    );
    await run('SELECT 1');
    await run('FLUSHDB');
    await run('SELECT 0');
    await page.getByLabel('Database').selectOption('0');
  });

  scenario('creates a key, and restores a pattern after a preview', async () => {
    const secondMs = Math.ceil(Date.now() / 1000) * 1000;
    await until('the next second', () => Date.now() > secondMs + 1);
    await button('New key').click();
    await dialog().getByRole('combobox').selectOption('hash');
    await confirm('Create', { Key: 'new:1', Field: 'f', Value: 'v' });
    await button('Restore keys').click();
    const time = new Date(secondMs).toLocaleString('sv').replace(' ', 'T').replace(/:00$/, '');
    await submit('Preview', { Pattern: 'new:*', 'Local time': time });
    await dialog().getByText('0 set, 1 deleted').waitFor();
    expect(await namesIn('To be deleted')).toEqual(['new:1']);
    expect(await run('HGET new:1 f')).toBe('v');
    await confirm('Restore');
    expect(await run('EXISTS new:1')).toBe(0);
  });

  scenario('loads many changes in portions, and cuts the names of a preview short', async () => {
    await run('SELECT 2');
    await redis.run('MSET', ...Array.from({ length: 1600 }, (_, index) => [`bulk:${index}`, 'v']).flat());
    await run('SELECT 0');
    await page.evaluate(`location.hash = '#/changes?store=default&database=2'`);
    await page.getByText('The list is incomplete').waitFor();
    await row('By author and command', 'MSET').getByText('1,600').waitFor();
    await page.getByText('Load more').click();
    await page.getByText('1,600 changes, newest first.').waitFor();
    await page.getByText('Undo', { exact: true }).click();
    await page.getByText('The history does not reach further back').waitFor();
    await page.getByText('and 1,580 more').waitFor();
    await screenshot(page, 'undo-many');
    await page.keyboard.press('Escape');
    await page.getByLabel('Database').selectOption('3');
    await page.getByText('No changes found.').waitFor();
    for (const line of ['SELECT 2', 'FLUSHDB', 'SELECT 0']) await run(line);
    await page.getByLabel('Database').selectOption('2');
    await page.getByText('All keys').waitFor();
  });

  scenario('stops a paste on request, and at a logout', async () => {
    await visit('commands?store=default&database=0');
    const start = () => paste(['INCR stopped', 'INCR stopped', 'INCR stopped']);
    await holding(/\/command\?/, start, async () => {
      await button('Stop 2 waiting commands').click();
      await goTo('Search');
      await page.getByText('3 commands left to run.').waitFor();
    });
    await page.getByRole('status').getByText('3 commands: 1 succeeded, 0 failed, 2 not run.').waitFor();
    await goTo('Command line');
    await holding(/\/command\?/, start, async () => {
      await button('Log out default').click();
      await logIn('default', PASSWORD);
      await commandInput().waitFor();
    });
    await until('the line that was sent has run', async () => (await run('GET stopped')) !== '1', 60_000);
    expect(await enter('GETDEL stopped')).toBe('"2"');
    await button('Clear').click();
  });

  scenario('distinguishes long keys that differ at the end or in the middle', async () => {
    const nameOf = (middle: string, end: string) => `long:${'x'.repeat(200)}${middle}${'x'.repeat(93)}${end}`;
    await redis.run('MSET', nameOf('a', '1'), 'v', nameOf('a', '2'), 'v', nameOf('b', '2'), 'v');
    await visit('keys?match=long:*');
    await page.getByText('3 keys on this page').waitFor();
    const links = card('Keys').getByRole('link');
    expect(new Set(await links.allTextContents()).size).toBe(3);
    await links.filter({ hasText: 'x1 (300 B' }).click();
    await button('More').click();
    await card('Selected key').getByText(nameOf('a', '1')).waitFor();
    await screenshot(page, 'long-keys');
    await run('UNLINK-MATCH long:*');
  });

  scenario('undoes a deletion, and keeps what its user wrote before', async () => {
    await run('MSET oops:1 a oops:2 b');
    await visit('changes?match=oops:*&user=default');
    await button('Undo').click();
    await dialog().getByText('Keys that were created in this period are deleted.').waitFor();
    await confirm('Cancel');
    await run('DEL oops:1');
    await search('Command', 'del');
    await button('Undo from this change on', row('Changes', 'deleted')).click();
    await dialog().getByText('This covers all commands').waitFor();
    await dialog().getByText('1 set, 0 deleted').waitFor();
    await screenshot(page, 'undo-from');
    await confirm('Undo');
    expect(await run('MGET oops:1 oops:2')).toEqual(['a', 'b']);
    await run('DEL oops:1 oops:2');
  });

  scenario('shows no health while the gateway hangs, and lets the user leave a save', async () => {
    await visit('stores');
    await row('Stores', 'default').getByText('ok', { exact: true }).waitFor();
    await button('Edit').click();
    const held: (() => Promise<void>)[] = [];
    await page.route(/\/api\//, (route) => void held.push(() => route.continue()));
    try {
      await submit('Save');
      await dialog().getByText('There is no reply yet').waitFor();
      await confirm('Cancel');
      await row('Stores', 'default').getByText('unknown').waitFor({ timeout: 25_000 });
    } finally {
      await page.route(/\/api\//, (route) => route.continue());
      for (const release of held) await release();
      await page.unrouteAll();
    }
    await row('Stores', 'default').getByText('ok', { exact: true }).waitFor();
  });
});

describe('the safeguards of the console on a cluster', () => {
  const cluster = onNewCluster();

  scenario('counts all replicas after a failover, warns of drains, and shows what they leave', async () => {
    const act = async (action: string, node: string, warning?: string) => {
      await button(action, row('Nodes', node)).click();
      if (warning !== undefined) await dialog().getByText(warning).waitFor();
      await confirm(action);
    };
    const owns = (node: string, primaries: RegExp) =>
      row('Nodes', node).locator('> :nth-child(4)').getByText(primaries).waitFor();
    await run('STORE CREATE jobs DURABLE yes');
    await run('SELECT jobs');
    await eventually(
      'the store is served',
      async () => expect(await run(`SET job ${'x'.repeat(1000)}`)).toBe('OK'),
      60_000,
    );
    await goTo('Overview');
    await act('Fail over', 'storage-1');
    await owns('storage-1', /^0$/);
    await eventually(
      'all nodes report',
      async () => expect(String(await run('STORE INFO jobs'))).toContain('nodes,3,items,3,'),
      60_000,
    );
    await act('Drain', 'storage-3', 'stores require 3 replicas, and only 2 storage nodes will remain');
    await act('Drain', 'storage-2', 'only 1 storage node will remain');
    for (const node of ['storage-3', 'storage-2']) await row('Nodes', node).getByText('drained').waitFor();
    await page.getByText('Stores that refuse writes: jobs.').waitFor();
    await eventually(
      'the store refuses writes',
      async () => expect(await run('SET job 2')).toMatch(/^-NOREPLICAS/),
      60_000,
    );
    await atWidth(1280, async () => {
      const [table, undrain] = await Promise.all([
        card('Nodes').boundingBox(),
        button('Undrain').first().boundingBox(),
      ]);
      expect(undrain!.x + undrain!.width).toBeLessThan(table!.x + table!.width);
      await screenshot(page, 'drained');
    });
    await goTo('Stores');
    await row('Stores', 'jobs').getByText('read-only').waitFor();
    await row('Stores', 'default').getByText('under-replicated').waitFor();
    await screenshot(page, 'read-only');
  });

  scenario('names NATS when it has stopped, and calls no node down', async () => {
    await goTo('Overview');
    await cluster().nats.stop();
    await page.getByText('This gateway has lost its connection to NATS').waitFor();
    await row('Nodes', 'storage-1').getByText('unknown').waitFor();
    expect(await card('Nodes').getByText('down', { exact: true }).count()).toBe(0);
    await screenshot(page, 'without-nats');
    // Without NATS, a graceful stop would wait for its time limit.
    for (const node of cluster().storageNodes) await node.kill();
  });
});

describe('the console of a cluster', () => {
  // Slow moves stay in progress until the page has polled.
  const cluster = onNewCluster({ HC_REBALANCE_MAX_CONCURRENT_MOVES: '1', HC_REBALANCE_MAX_BYTES_PER_SECOND: '16kb' });

  scenario('needs no login if REST needs none, and charts the traffic', async () => {
    const figures = async () => (await page.locator('.figure').allTextContents()).join(' | ');
    const isCharted = async () => {
      await run('SET a 1');
      await run('MGET a b');
      return /^[1-9].*\/s \| .* p99 \| .* % \| .*iB$/.test(await figures());
    };
    await until('the charts of traffic and memory have a value', isCharted, 60_000);
    for (const role of ['storage', 'gateway', 'coordinator'])
      await row('Nodes', role)
        .filter({ hasText: /MiB\d+ %/ })
        .first()
        .waitFor();
    await screenshot(page, 'cluster');
  });

  scenario('finds who deleted keys, and undoes their changes without losing later writes', async () => {
    const values = () => run('MGET user:1 user:2 user:3 user:4 price junk');
    await goTo('Changes');
    await page.getByText(/This store keeps no history.*backup --from-log.*restore --missing/).waitFor();
    await run('STORE ALTER default HISTORY 1h');
    const hasBegun = async () => /history_since_ms,[1-9]/.test(String(await run('STORE INFO default')));
    await until('every partition has a history', hasBegun, 60_000);
    await run('MSET user:1 Ada user:2 Bob user:3 Cy price 10');
    await run('ACL SETUSER intern on >secret ~* +@all');
    const intern = await RawConnection.open(cluster().gateways[0].ports.respPort);
    for (const line of ['AUTH intern secret', 'CLIENT SETNAME <b>job</b>', 'UNLINK-MATCH user:*', 'INCR price'])
      await intern.run(...line.split(' '));
    await intern.run('MSET', 'junk', '1', HTML_KEY, '1');
    intern.close();
    await run('MSET user:2 Again user:4 New');
    const damaged = [null, 'Again', null, 'New', '11', '1'];

    await page.getByLabel('Pattern').fill('user:*');
    await button('Search').click();
    await page.getByText('8 changes, newest first.').waitFor();
    const causes = await card('Changes').locator('tbody td:nth-child(3)').allTextContents();
    expect(causes.join(' ')).toBe('set set deleted deleted deleted set set set');
    const deletion = row('Changes', 'user:1').filter({ hasText: 'deleted' });
    expect((await deletion.getByRole('cell').allTextContents()).slice(3)).toEqual([
      'UNLINK-MATCH',
      'intern',
      expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      '<b>job</b>',
      'Undo from this change on',
    ]);
    await screenshot(page, 'changes');
    await deletion.getByRole('link', { name: 'intern' }).click();
    await page.getByText('6 changes, newest first.').waitFor();
    await row('Changes', 'price').getByText('INCR').waitFor();

    await row('By author and command', 'UNLINK-MATCH').getByRole('cell', { name: '3', exact: true }).waitFor();
    await card('By author and command').getByRole('link', { name: 'MSET' }).click();
    await page.getByText('2 changes, newest first.').waitFor();
    expect(await button('Undo').isDisabled()).toBe(true);
    await page.getByRole('link', { name: 'Show all commands' }).click();
    await page.getByText('6 changes, newest first.').waitFor();

    // This request is never answered, so the preview is cancelled while it loads.
    await page.route(/\/undo/, () => undefined, { times: 1 });
    await Promise.all([page.waitForRequest(/\/undo/), button('Undo').click()]);
    expect(await button('Undo', dialog()).isDisabled()).toBe(true);
    await confirm('Cancel');
    const preview = async (): Promise<void> => {
      await button('Undo').click();
      await dialog().getByText('3 set, 2 deleted, 0 unchanged, 0 skipped, 1 conflict.').waitFor();
    };
    await preview();
    expect(await namesIn('To be set')).toEqual(['price', 'user:1', 'user:3']);
    expect(await namesIn('To be deleted')).toEqual([HTML_KEY, 'junk']);
    expect(await namesIn('Left alone because of a later change')).toEqual(['user:2']);
    expect(await page.locator('main img, main b').count()).toBe(0);
    await screenshot(page, 'undo');
    await confirm('Cancel');
    expect(await values()).toEqual(damaged);

    await preview();
    // A change after the preview is not undone, even if it is by the same user.
    for (const line of ['AUTH intern secret', 'SET late 1', 'AUTH default any']) await run(line);
    await confirm('Undo');
    await card('Undone').getByText('3 set, 2 deleted').waitFor();
    expect(await values()).toEqual(['Ada', 'Again', 'Cy', 'New', '10', null]);
    expect(await run('GET late')).toBe('1');
    await screenshot(page, 'undone');
    await row('Changes', 'user:1').getByRole('link', { name: 'user:1' }).click();
    await row('History', 'UNDO').waitFor();
    await screenshot(page, 'key-authors');
    await row('History', 'deleted').getByRole('link', { name: '<b>job</b>' }).click();
    await page.getByText('6 changes, newest first.').waitFor();

    for (const line of ['AUTH intern secret', 'MULTI', 'SET t1 1', 'SET t2 1', 'EXEC', 'AUTH default any', 'SET t2 2'])
      await run(line);
    await page.evaluate(`location.hash = '#/changes?store=default&user=intern&match=t*'`);
    await page.getByText('2 changes, newest first.').waitFor();
    await button('Undo').click();
    await dialog().getByText('0 set, 0 deleted').waitFor();
    expect(await namesIn('Group 1 is kept: a key has a later change')).toEqual(['t1', 't2']);
    await dialog().getByLabel('Force').check();
    await dialog().getByText('0 set, 2 deleted').waitFor();
    await confirm('Undo');
    expect(await run('EXISTS t1 t2')).toBe(0);
    await run('STORE ALTER default HISTORY OFF');
  });

  scenario('says what a history has lost, and lists the changes since then', async () => {
    const untilSet = (field: string) =>
      until(field, async () => new RegExp(`${field},[1-9]`).test(String(await run('STORE INFO outgrown'))), 60_000);
    const open = (name: string) => page.evaluate(`location.hash = '#/${name}?store=outgrown'`);
    await run('STORE CREATE outgrown HISTORY 1h MAXHISTORY 1mb');
    await untilSet('history_since_ms');
    await page.reload();
    await run('SELECT outgrown');
    try {
      for (let i = 0; i < 30; i++) await run(`SET large:${i} ${'x'.repeat(50_000)}`);
      await open('stores');
      await page.getByText('The history is suspended on 3 nodes').waitFor();
      await row('Stores', 'outgrown').getByText('check history').waitFor();
      await open('changes');
      await card('Changes').getByText('The history is suspended').waitFor();
      await card('Changes').getByRole('alert').getByText('alone exceed').waitFor();

      await run('STORE ALTER outgrown MAXHISTORY 1gb');
      await untilSet('history_since_ms');
      await open('stores');
      await page.getByText(/are lost in \d+ partitions: the current values alone/).waitFor();
      await run('DEL large:1');
      await open('changes');
      await page.getByText(/has lost changes before .*, because the current values alone/).waitFor();
      await row('Changes', 'large:1').getByText('deleted').waitFor();
    } finally {
      await run('SELECT default');
      await run('STORE DROP outgrown');
      await visit('stores');
    }
  });

  scenario('drains a node after asking, and shows the moves', async () => {
    for (let i = 0; i < 1000; i++) redis.send('SET', `key:${i}`, 'x'.repeat(2000));
    await redis.replies(1000, LIMIT_MS);
    await goTo('Overview');
    // Three replicas need a fourth node to move to.
    await cluster().add('storage-node', 'storage-4').start();
    await row('Nodes', 'storage-4').getByText('up', { exact: true }).waitFor();
    await button('Drain', row('Nodes', 'storage-3')).click();
    await confirm('Drain');
    await row('Nodes', 'storage-3').getByText('draining').waitFor();
    await row('Moves in progress', 'storage-').first().waitFor();
    await card('Moves in progress')
      .getByText(/^\d+ % done$/)
      .waitFor();
    await screenshot(page, 'moves');
    await button('Undrain', row('Nodes', 'storage-3')).click();
    await confirm('Undrain');
    await row('Nodes', 'storage-3').getByText('up', { exact: true }).waitFor();
  });

  scenario('shows a killed node as down, and lists the event', async () => {
    await row('Nodes', 'storage-2').getByText('up', { exact: true }).waitFor();
    await run('STORE CREATE single REPLICAS 1');
    await cluster().storageNodes[1].kill();
    await row('Nodes', 'storage-2').getByText('down', { exact: true }).waitFor();
    await page
      .getByRole('status')
      .getByText(/Down: .*storage-2/)
      .waitFor();
    // The statistics fail while the node is missing, and return after the failover.
    await card('Memory').locator('.figure').getByText(/B$/).waitFor();
    await screenshot(page, 'killed');
    await goTo('Events');
    await row('Latest events', 'NodeDown').filter({ hasText: 'storage-2' }).first().waitFor();
    await screenshot(page, 'events');
    await goTo('Stores');
    await row('Stores', 'single').getByText('unavailable').waitFor();
    await row('Stores', 'single').getByText('at least 0').waitFor();
  });
});
