// The web console in Chromium, against a real standalone server and a real cluster.
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { screenshot } from '../support/browser.js';
import { explorationSize } from '../support/long-run.js';
import type { RawConnection } from '../support/raw-connection.js';
import { readText, ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { HTML_KEY, HTML_VALUE, LIMIT_MS, PASSWORD, scenario, TOKEN, useConsole } from './console-driver.js';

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
  openKey,
  showKey,
  visit,
  listedKeys,
  search,
  refused,
  atWidth,
  commandInput,
  keyRow,
  enter,
  paste,
  holding,
  logIn,
} = useConsole((opened) => ({ page, redis } = opened));

describe('the console of a standalone server', () => {
  const server = onStandalone();
  beforeAll(async () => {
    await run('SET user:1 Ada EX 3600');
    await run('SET user:* star');
    await redis.run('SET', HTML_KEY, HTML_VALUE);
    await redis.run('SET', Uint8Array.of(0xff, 0, 0x2f), Uint8Array.of(0x89, 0x0d, 0x0a, 0x41));
    await redis.run('SET', 'large', 'x'.repeat(5_000_000));
    await redis.run('HSET', 'hash', 'name', 'Ada', HTML_KEY, HTML_VALUE);
    await redis.run('RPUSH', 'list', ...Array.from({ length: 60 }, (_, index) => `item-${index}`));
    for (const line of ['SADD set red', 'ZADD zset 1.5 ada', 'XADD stream 1-1 sensor 20']) await run(line);
  }, LIMIT_MS);

  scenario('is smaller than 300 KB compressed', async () => {
    const folder = join(ROOT, 'dist/console');
    const sizes = readdirSync(folder).map((name) => gzipSync(readFileSync(join(folder, name))).length);
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(300_000);
  });

  scenario('refuses a wrong password, and logs in with the right one', async () => {
    await logIn('default', 'wrong');
    await page.getByRole('alert').getByText('invalid user or password').waitFor();
    await screenshot(page, 'login');
    await logIn('default', PASSWORD);
    await row('Nodes', 'standalone-1').getByText('up', { exact: true }).first().waitFor();
    await card('Memory').getByText(/MiB/).first().waitFor();
    await screenshot(page, 'standalone');
  });

  scenario('finds and edits a key by keyboard, and keeps its TTL', async () => {
    await goTo('Keys');
    await page.getByLabel('Pattern').fill('user:*');
    await page.keyboard.press('Enter');
    await page.getByText('2 keys on this page').waitFor();
    for (const key of ['Tab', 'Tab', 'Tab', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
    await card('Selected key').getByText('Ada', { exact: true }).waitFor();
    await button('Edit').press('Enter');
    await dialog().waitFor();
    await page.keyboard.press('ControlOrMeta+A');
    await page.keyboard.type('Grace');
    await screenshot(page, 'edit');
    for (const key of ['Tab', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
    await card('Selected key').locator('pre').getByText('Grace').waitFor();
    expect(await run('GET user:1')).toBe('Grace');
    expect(await run('TTL user:1')).toBeGreaterThan(0);
    await page.getByLabel('Pattern').fill('');
    await button('Search').click();
  });

  scenario('does not overwrite the change of another client, and sets and removes a TTL', async () => {
    await button('Edit').click();
    await run('SET user:1 Other');
    await submit('Save', { Value: 'Mine' });
    await dialog().getByText('The key has changed').waitFor();
    await confirm('Cancel');
    expect(await run('GET user:1')).toBe('Other');
    await button('Set TTL').click();
    await confirm('Save', { 'Seconds from now': '7200' });
    expect(await run('TTL user:1')).toBeGreaterThan(3600);
    await button('Set TTL').click();
    await confirm('Save', { 'Seconds from now': '' });
    expect(await run('TTL user:1')).toBe(-1);
  });

  scenario('asks before deleting, and restores only that key from its history', async () => {
    await openKey('user:*');
    await button('Delete').press('Enter');
    await dialog().waitFor();
    await page.keyboard.press('Enter');
    await dialog().waitFor({ state: 'detached' });
    expect(await run('EXISTS user:*')).toBe(1);
    await button('Delete').click();
    await confirm('Delete key');
    await page.getByText('This key does not exist.').waitFor();
    await button('Restore', row('History', 'star')).click();
    await confirm('Restore');
    expect(await run('MGET user:* user:1')).toEqual(['star', 'Other']);
  });

  scenario('shows from when the history is complete', async () => {
    const address = page.url();
    await page.goto(new URL('#/stores?store=default', address).href);
    await card('Settings of default')
      .getByText(/The history is complete since \d{4}-/)
      .waitFor();
    await page.goto(address);
  });

  scenario('shows HTML in keys, values and elements as text', async () => {
    await card('Keys').getByRole('link', { name: HTML_KEY }).click();
    await card('History').getByText(HTML_VALUE).waitFor();
    expect(await card('Selected key').locator('pre').textContent()).toBe(HTML_VALUE);
    expect(await page.locator('main img, main script, main b').count()).toBe(0);
    await screenshot(page, 'html');
    await openKey('hash');
    await row('Selected key', HTML_KEY).getByText(HTML_VALUE).waitFor();
    expect(await page.locator('main img, main script, main b').count()).toBe(0);
  });

  scenario('edits binary values, and shows the start of large ones', async () => {
    await openKey(Uint8Array.of(0xff, 0, 0x2f));
    await card('Selected key').getByText('\\x89\\x0d\\x0aA').waitFor();
    await button('Edit').click();
    await confirm('Save', { Value: '\\x00\\xfe\\\\' });
    redis.send('GET', Uint8Array.of(0xff, 0, 0x2f));
    expect([...(await redis.reply())]).toEqual([0, 0xfe, 0x5c]);
    await openKey('large');
    await page.getByText('Only the first 16 KiB are shown').waitFor();
    const [download] = await Promise.all([page.waitForEvent('download'), button('Download').click()]);
    expect(readFileSync(await download.path()).length).toBe(5_000_000);
    await button('Upload').click();
    await dialog()
      .getByLabel('File')
      .setInputFiles({ name: 'a', mimeType: 'text/plain', buffer: Buffer.from('small') });
    await confirm('Replace');
    expect(await run('GET large')).toBe('small');
  });

  scenario('edits every type of collection', async () => {
    const change = async (text: string, action: string, label: string, fields?: Record<string, string>) => {
      await button(action, row('Selected key', text)).click();
      await confirm(label, fields);
    };
    await openKey('hash');
    await change('name', 'Edit', 'Save', { Value: 'Grace' });
    await page.getByLabel('Theme').selectOption('dark');
    await screenshot(page, 'hash-dark');
    await openKey('list');
    await button('Next', card('Selected key')).click();
    await change('item-55', 'Edit', 'Save', { Value: 'changed' });
    await redis.run('SADD', 'set', `${'x'.repeat(300)} the end`);
    await openKey('set');
    await button('More').click();
    await change('the end', 'Remove', 'Remove');
    await openKey('zset');
    await change('ada', 'Edit', 'Save', { Score: '7' });
    await openKey('set');
    await button('Add element').click();
    await confirm('Add', { Member: 'blue' });
    await change('red', 'Remove', 'Remove');
    await openKey('stream');
    await change('sensor', 'Remove', 'Remove');
    const replies = [];
    for (const line of ['HGET hash name', 'LINDEX list 55', 'ZSCORE zset ada', 'SMEMBERS set', 'XLEN stream'])
      replies.push(await run(line));
    expect(replies).toEqual(['Grace', 'changed', '7', ['blue'], 0]);
    await button('Delete').click();
    await confirm('Delete key');
    expect(await run('EXISTS stream')).toBe(0);
  });

  scenario('removes and edits the chosen row of a list, and no other element', async () => {
    const rowAt = (index: number) => card('Selected key').locator('tbody tr').nth(index);
    await run('RPUSH twins a b a c');
    await button('Search').click();
    await openKey('twins');
    await button('Remove', rowAt(2)).click();
    await confirm('Remove');
    expect(await run('LRANGE twins 0 -1')).toEqual(['a', 'b', 'c']);
    await rowAt(3).waitFor({ state: 'detached' });
    await run('LPUSH twins first');
    for (const [action, label] of [
      ['Edit', 'Save'],
      ['Remove', 'Remove'],
    ]) {
      await button(action, rowAt(1)).click();
      await submit(label);
      await dialog().getByText('The list has changed').waitFor();
      await confirm('Cancel');
    }
    expect(await run('LRANGE twins 0 -1')).toEqual(['first', 'a', 'b', 'c']);
  });

  scenario('does not bring back an element that another client has removed', async () => {
    for (const [key, element, removal, field] of [
      ['hash', 'name', 'HDEL', 'Value'],
      ['zset', 'ada', 'ZREM', 'Score'],
    ]) {
      await openKey(key);
      await button('Edit', row('Selected key', element)).click();
      expect(await run(`${removal} ${key} ${element}`)).toBe(1);
      await submit('Save', { [field]: '9' });
      await dialog().getByText('The element is gone').waitFor();
      await confirm('Cancel');
      expect(await run(`${removal} ${key} ${element}`)).toBe(0);
    }
  });

  scenario('formats JSON without changing it', async () => {
    const json = `{"id":12345678901234567891,"tags":["<b>x</b>"]}`;
    const formatted = '{\n  "id": 12345678901234567891,\n  "tags": [\n    "<b>x</b>"\n  ]\n}';
    await redis.run('SET', 'doc:1', json, 'EX', '7200');
    await redis.run('HSET', 'doc:2', 'body', json);
    await button('Search').click();
    await openKey('doc:1');
    expect(await card('Selected key').locator('pre').textContent()).toBe(formatted);
    await screenshot(page, 'json');
    await button('Raw').click();
    expect(await card('Selected key').locator('pre').textContent()).toBe(json);
    await button('Edit').click();
    expect(await dialog().getByLabel('Value', { exact: true }).inputValue()).toBe(json);
    await confirm('Cancel');
    await openKey('doc:2');
    await button('Format').click();
    expect(await row('Selected key', 'body').locator('.wide code').textContent()).toBe(formatted);
    expect(await page.locator('main b').count()).toBe(0);
  });

  scenario('lists the type, TTL and size of keys, and follows a change', async () => {
    await keyRow('doc:2').getByText('hash').waitFor();
    const size = `${await run('MEMORY USAGE doc:1')} B`;
    expect(await keyRow('doc:1').locator('> *').allTextContents()).toEqual([
      'doc:1',
      'string',
      expect.stringMatching(/^(2|1\.9\d) h$/),
      size,
    ]);
    await button('Set TTL').click();
    await confirm('Save', { 'Seconds from now': '400000' });
    await keyRow('doc:2').getByText('4.63 d').waitFor();
  });

  scenario('shows the groups and consumers of a stream', async () => {
    for (const id of ['1-1', '1-2', '1-3', '1-4']) await run(`XADD jobs:mail ${id} to ada`);
    for (const group of ['senders', HTML_KEY]) await redis.run('XGROUP', 'CREATE', 'jobs:mail', group, '0');
    await run('XREADGROUP GROUP senders worker-1 COUNT 2 STREAMS jobs:mail >');
    await redis.run('XREADGROUP', 'GROUP', 'senders', HTML_VALUE, 'COUNT', '1', 'STREAMS', 'jobs:mail', '>');
    await button('Search').click();
    await openKey('jobs:mail');
    await row('Consumer groups', 'worker-1').waitFor();
    const cells = (text: string) => row('Consumer groups', text).getByRole('cell').allTextContents();
    expect(await cells('senders')).toEqual(['senders 2 consumers', '3', '', '1', '1-3']);
    expect(await cells(HTML_KEY)).toEqual([`${HTML_KEY} 0 consumers`, '0', '', '4', '0-0']);
    expect([(await cells('worker-1'))[1], (await cells(HTML_VALUE))[1]]).toEqual(['2', '1']);
    expect(await page.locator('main img, main script, main b').count()).toBe(0);
    await screenshot(page, 'stream');
  });

  scenario('shows a JSON document, whole and by path', async () => {
    await redis.run('JSON.SET', 'cart', '$', `{"z":9223372036854775807,"note":${JSON.stringify(HTML_VALUE)}}`);
    await page.evaluate(
      `location.hash = '#/keys?store=default&database=0&key=${Buffer.from('cart').toString('base64url')}'`,
    );
    await card('Selected key').getByText('"z": 9223372036854775807,').waitFor();
    expect(await page.locator('main img, main script, main b').count()).toBe(0);
    await screenshot(page, 'document');
    await page.getByLabel('JSON path').fill('z');
    await button('Show').click();
    await card('Selected key').getByText('9223372036854775807', { exact: true }).waitFor();
    await run('DEL cart');
  });

  scenario('browses keys as a tree, also by keyboard', async () => {
    await redis.run('MSET', `doc:${HTML_KEY}:a`, '1', Buffer.from('doc:é:b'), '2');
    await button('Tree').click();
    await keyRow('doc:').getByText('4 keys').waitFor();
    await button('doc:').focus();
    for (const key of ['ArrowRight', 'ArrowDown', 'ArrowRight', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
    await card('Selected key')
      .getByRole('heading', { name: `doc:${HTML_KEY}:a` })
      .waitFor();
    await button('é:').click();
    await card('Keys').locator('.key-row:has([aria-current=true])').getByText('string').waitFor();
    expect(await page.locator('main img').count()).toBe(0);
    await screenshot(page, 'tree');
    await button('doc:').press('ArrowLeft');
    await button('é:').waitFor({ state: 'detached' });
    await button('List').click();
  });

  scenario('counts a TTL down, and does not extend it when it is saved unchanged', async () => {
    await run('SET ticking v EX 50');
    const expiry = await run('PEXPIRETIME ticking');
    await showKey('ticking');
    const shown = await card('Selected key')
      .getByText(/^Expires in \d+ s$/)
      .textContent();
    await button('Set TTL').click();
    await card('Selected key').getByText(shown!, { exact: true }).first().waitFor({ state: 'detached' });
    await confirm('Save');
    expect(await run('PEXPIRETIME ticking')).toBe(expiry);
    await button('Set TTL').click();
    await confirm('Save', { 'Seconds from now': '2h' });
    expect(await run('TTL ticking')).toBeGreaterThan(7000);
    await run('DEL ticking');
  });

  scenario('keeps a TTL that another client has set, and follows one that was extended', async () => {
    await run('SET lease v');
    await showKey('lease');
    await button('Set TTL').click();
    await dialog().getByText('No TTL').waitFor();
    await run('EXPIRE lease 1000');
    await confirm('Save');
    expect(await run('TTL lease')).toBeGreaterThan(0);
    await search('Pattern', 'lease');
    await visit(`keys?match=lease&key=${Buffer.from('lease').toString('base64url')}`);
    const shows = (time: RegExp) =>
      Promise.all([card('Selected key'), keyRow('lease')].map((part) => part.getByText(time).waitFor()));
    await shows(/\d min$/);
    await run('EXPIRE lease 864000');
    await button('Set TTL').click();
    await dialog().getByText('Expires in 10 d').waitFor();
    await confirm('Cancel');
    // The page's clock passes the expiry that it has read.
    await page.evaluate(
      '{ const now = Date.now; Date.now = () => now() + 2e6; globalThis.resetClock = () => (Date.now = now); }',
    );
    await shows(/10 d$/).finally(() => page.evaluate('void resetClock()'));
    await run('DEL lease');
  });

  scenario('keeps the database across pages and in an open dialog, and runs each pasted line by itself', async () => {
    await run('MSET tmp 0 keep 0');
    await goTo('Command line');
    await enter('SELECT 3');
    await page.getByText('default[3]>').waitFor();
    for (const name of ['Keys', 'Memory', 'Stores', 'Overview', 'Command line']) await goTo(name);
    await commandInput().focus();
    await page.keyboard.insertText('MSET tmp 3 keep 3\r\nDEL tmp\r\nGET keep\r\nSELECT nowhere\r\nDEL keep\r\n');
    await screenshot(page, 'pasted');
    await page.keyboard.press('Enter');
    await page.getByRole('log').getByText('Not run, because').waitFor();
    expect((await page.getByRole('log').locator('pre').allTextContents()).slice(1, 4)).toEqual([
      'OK',
      '(integer) 1',
      '"3"',
    ]);
    await button('Clear').click();
    await commandInput().fill('MULTI\nDEL keep\nDISCARD');
    await commandInput().press('Enter');
    await page.getByRole('log').getByText('Not run, because').nth(1).waitFor();
    await button('Clear').click();
    await visit('keys?store=default&database=0');
    await page.getByLabel('Database').selectOption('3');
    await listedKeys(['keep']);
    await button('New key').click();
    await page.goBack();
    await card('Keys').getByRole('link', { name: 'tmp' }).waitFor();
    await dialog().getByText('Store default, database 3').waitFor();
    await confirm('Create', { Key: 'made', Value: '3' });
    expect(await run('MGET tmp keep made')).toEqual(['0', '0', null]);
    await run('DEL tmp keep');
    await run('SELECT 3');
    const values = await run('MGET tmp keep made');
    for (const line of ['FLUSHDB', 'SELECT 0']) await run(line);
    expect(values).toEqual([null, '3', '3']);
  });

  scenario('continues a paste on another page, and sums it up with the errors that have scrolled away', async () => {
    await visit('commands?store=default&database=0');
    // The transcript keeps 100 commands.
    const count = explorationSize({ short: 2, long: 300 });
    const lines = ['SELECT 6', 'NOPE', ...Array.from({ length: count }, () => 'INCR pasted'), 'KEYS *', 'DEL pasted'];
    await holding(
      /\/command\?/,
      () => paste(lines),
      async () => {
        await goTo('Search');
        await page.getByText(`${lines.length} commands left to run.`).waitFor();
      },
    );
    await page.getByText('2 commands left to run. The next one needs your confirmation.').waitFor();
    await page.getByRole('link', { name: 'Show the commands' }).click();
    await dialog().getByText('default[6]> KEYS *').waitFor();
    await confirm('Run');
    const log = page.getByRole('log');
    await log
      .getByText(
        `${count + 4} commands: ${count + 3} succeeded, 1 failed, 0 not run. Command 2 failed: NOPE (error) ERR unknown command`,
      )
      .waitFor();
    await log.getByText(`(integer) ${count}`).waitFor();
    await button('Clear').click();
  });

  scenario('creates keys of any type with a TTL, and adds no newline to their names', async () => {
    await visit('keys?store=default&database=0');
    for (const [type, fields] of [
      ['JSON', { Document: '{"a":1}' }],
      ['set', { Member: 'm' }],
      ['string', { Value: 'v' }],
    ] as const) {
      await button('New key').click();
      await dialog().getByRole('combobox').selectOption(type);
      await dialog().getByLabel('Key', { exact: true }).pressSequentially(`made:${type}\n`);
      await screenshot(page, `new-${type}`);
      await confirm('Create', { ...fields, TTL: '1h' });
      expect(await run(`TTL made:${type}`)).toBeGreaterThan(3000);
    }
    await button('New key').click();
    await dialog().getByRole('combobox').selectOption('set');
    await refused('Create', 'exists already', { Key: 'made:set', Member: 'other' });
    expect([await run('JSON.GET made:JSON'), await run('SMEMBERS made:set')]).toEqual(['{"a":1}', ['m']]);
    await run('UNLINK-MATCH made:*');
  });

  scenario('shows names legibly, and finds each as it is shown', async () => {
    const names = { 'n:a\n': 'n:a\\x0a', 'n:👩\u200d💻': '', 'n:می\u200cخواهم': '', 'n:c[1]': '', 'n:d\\e': '' };
    await redis.run('MSET', ...Object.keys(names).flatMap((name) => [Buffer.from(name), 'v']));
    for (const [name, escaped] of Object.entries(names)) {
      await search('Pattern', escaped || name);
      await listedKeys([escaped || name]);
    }
    await search('Pattern', '\\xff\\x00*');
    await listedKeys(['\\xff\\x00/']);
    await run('UNLINK-MATCH n:*');
  });

  scenario(
    'keeps a search across Back, a reload and the list of a large folder, and reveals a key on a phone',
    async () => {
      const names = Array.from({ length: 230 }, (_, index) => `big:${index}:x`);
      await redis.run('MSET', ...[...names, 'big:1:y', 'out:x'].flatMap((name) => [name, 'v']));
      await search('Pattern', '*:x');
      await button('Tree').click();
      await button('big:').click();
      await page.getByText('The tree leaves out 30 of these 230 keys.').waitFor();
      await screenshot(page, 'large-folder');
      await button('List all').click();
      await page.getByText('Only in the folder').waitFor();
      await listedKeys(names);
      await atWidth(390, async () => {
        await card('Keys').getByRole('link', { name: 'big:2:x' }).click();
        const value = card('Selected key').locator('pre');
        await until('the value is in view', async () => (await value.boundingBox())!.y < 680, 60_000);
        await screenshot(page, 'phone-key');
      });
      await goTo('Events');
      await page.goBack();
      await page.reload();
      await listedKeys(names);
      expect(await page.getByLabel('Pattern').inputValue()).toBe('*:x');
      for (const line of ['UNLINK-MATCH big:*', 'DEL out:x']) await run(line);
    },
  );

  scenario('keeps a query across a reload, and shows the results of the chosen index', async () => {
    for (const name of ['cups', 'pots']) {
      await run(`FT.CREATE ${name} PREFIX 1 ${name}: SCHEMA name TEXT`);
      await run(`HSET ${name}:1 name blue`);
    }
    await goTo('Search');
    await page.getByLabel('Index', { exact: true }).selectOption('cups');
    await search('Query', 'blue');
    await row('Search indexes', 'cups:1').waitFor();
    await page.getByLabel('Index', { exact: true }).selectOption('pots');
    await row('Search indexes', 'pots:1').waitFor();
    await page.reload();
    await row('Search indexes', 'pots:1').waitFor();
    expect(await page.getByLabel('Query').inputValue()).toBe('blue');
    await run('HSET cups:2 name green');
    await page.getByLabel('Query').fill('green');
    await page.getByLabel('Index', { exact: true }).selectOption('cups');
    await row('Search indexes', 'cups:2').waitFor();
    await showKey('list');
    await page.getByLabel('Text in an element').fill('item-7');
    await button('Tail first').click();
    await page.getByText('Searched 60 elements.').waitFor();
    await page.getByLabel('Pattern').fill('cups:*');
    await button('Tree').click();
    await page.getByText('2 keys in all').waitFor();
    for (const name of ['cups', 'pots']) await run(`FT.DROPINDEX ${name} DD`);
  });

  scenario('says why a filter of changes is invalid, and includes the whole day of Until', async () => {
    await run('SET today 1');
    for (const [filter, reason] of [
      ['from=2026-02-30', 'From is not a valid time'],
      ['addr=10.0.0', 'Address is not valid'],
      ['until=2020-01-01', 'later than Until'],
    ]) {
      await visit(`changes?${filter}`);
      await page.getByRole('alert').getByText(reason).waitFor();
    }
    await visit(`changes?match=today&until=${new Date().toLocaleDateString('sv')}`);
    await row('Changes', 'today').waitFor();
    await run('DEL today');
  });

  scenario(
    'reads the units of settings, warns before it removes entries, and notices the changes of others',
    async () => {
      const setting = async (name: string) => {
        const info = await run('STORE INFO units');
        return info[info.indexOf(name) + 1];
      };
      await visit('stores?store=units');
      await page.getByRole('alert').getByText('There is no store units').waitFor();
      expect(await button('Edit').count()).toBe(0);
      await button('New store').click();
      await dialog().getByLabel('When the store is full').selectOption('lru');
      await confirm('Create', { Name: 'units', 'Memory limit per node': '16mb' });
      await button('Edit').click();
      await submit('Save', { 'Maximum TTL': '24 hourz' });
      await dialog().getByRole('alert').getByText('Maximum TTL: use a value such as').waitFor();
      await submit('Save', { 'Maximum TTL': '24h', 'History limit per node': '2gb' });
      await dialog().getByText('Every entry expires 1 d after its creation').waitFor();
      await dialog().getByText('= 1 d').waitFor();
      await screenshot(page, 'store-warning');
      await atWidth(390, async () => {
        await dialog().getByLabel('Default TTL').fill('1h');
        await page.keyboard.press('Enter');
        const warning = dialog().getByText('written without a TTL');
        await until('the warning is in view', async () => (await warning.boundingBox())!.y < 680, 60_000);
        await screenshot(page, 'phone-store-warning');
      });
      await page.keyboard.press('Enter');
      await button('Save anyway').dispatchEvent('click', { detail: 2 });
      expect(await button('Save anyway').count()).toBe(1);
      expect(await setting('max_ttl_ms')).toBe(0);
      await confirm('Save anyway');
      const settings = [];
      for (const name of ['policy', 'memory_limit_bytes', 'max_ttl_ms', 'max_history_bytes'])
        settings.push(await setting(name));
      expect(settings).toEqual(['lru', 2 ** 24, 86_400_000, 2 ** 31]);
      await run('STORE ALTER units MAXTTL 7200000');
      await card('Settings of units').getByText('Maximum TTL2 h').waitFor();
      await button('Edit').click();
      await run('STORE ALTER units MAXTTL 3600000');
      await submit('Save');
      await dialog().getByText('Maximum TTL is now 1 h').waitFor();
      await confirm('Save', { 'Maximum TTL': '2h' });
      expect(await setting('max_ttl_ms')).toBe(7_200_000);
      await run('STORE DROP units');
      await visit('stores');
    },
  );

  scenario('draws the memory by prefix, opens a prefix, and deletes one after a preview', async () => {
    await redis.run('MSET', 'img:big:1', 'x'.repeat(1_100_000), 'img:a*:1', 'v', 'img:a*:2', 'v', 'img:ab:1', 'v');
    await goTo('Keys');
    await button('Tree').click();
    await keyRow('img:').getByText('1.05 MiB').waitFor();
    await button('List').click();
    await goTo('Memory');
    await row('Keys of at least 1 MiB', 'img:big:1').waitFor();
    expect(await card('Memory by prefix').locator('tbody tr').first().textContent()).toMatch(
      /^img:[\d.]+ %1\.05 MiB4100 %/,
    );
    await screenshot(page, 'memory');
    await card('Memory by prefix').getByRole('link', { name: 'img:', exact: true }).click();
    await button('Delete keys', row('Memory by prefix', 'img:a*:')).click();
    await dialog().getByText('Preview: 2 keys').waitFor();
    expect(await run('EXISTS img:a*:1')).toBe(1);
    await confirm('Delete');
    await row('Memory by prefix', 'img:a*:').waitFor({ state: 'detached' });
    expect(await run('UNLINK-MATCH img:*')).toBe(2);
  });

  scenario('follows a deletion whose dialog was cancelled, and shows its figures or its failure', async () => {
    const cancelDeletion = async (prefix: string, meanwhile: () => Promise<unknown>) => {
      await button('Delete keys', row('Memory by prefix', prefix)).click();
      await dialog().getByText('Preview: 1 key').waitFor();
      await holding(
        /\/unlink/,
        () => submit('Delete'),
        async () => {
          await confirm('Cancel');
          await page.getByText('The request of “Delete these keys?” is still running.').waitFor();
          await row('Memory by prefix', prefix).waitFor();
          await meanwhile();
        },
      );
      await page.getByText('is still running').waitFor({ state: 'detached' });
    };
    await run('MSET img:old:1 v img:new:1 v');
    await button('Refresh').click();
    await cancelDeletion('img:old:', async () => undefined);
    await page.getByText('Deleted 1 key.').waitFor();
    await card('Memory by prefix').getByText('in 1 key.').waitFor();
    await cancelDeletion('img:new:', () => run('ACL SETUSER default -unlink-match'));
    await run('ACL SETUSER default +@all');
    await page
      .getByRole('alert')
      .getByText(/has failed.*no permissions/)
      .waitFor();
    await button('Dismiss').click();
    expect(await run('UNLINK-MATCH img:*')).toBe(1);
  });

  scenario('runs commands, with completion, hints and history', async () => {
    await goTo('Command line');
    await commandInput().pressSequentially('hget');
    await page.getByRole('option', { name: /^HGETALL/ }).waitFor();
    for (const key of ['ArrowDown', 'Tab']) await page.keyboard.press(key);
    expect(await commandInput().inputValue()).toBe('HGETALL ');
    await page.getByRole('note').getByText('HGETALL key').waitFor();
    expect(await enter('HGETALL hash')).toBe(`1# "${HTML_KEY}" => "${HTML_VALUE}"`);
    expect(await enter(String.raw`SET "two words" "é\xff"`)).toBe('OK');
    expect(await enter(`GET 'two words'`)).toBe(String.raw`"\xc3\xa9\xff"`);
    expect(await enter('help hgetall')).toMatch(/^HGETALL key\n/);
    expect(await enter('GET "open')).toMatch(/^A quote is not closed/);
    expect(await enter('<b>nope</b>')).toMatch(/^\(error\) ERR unknown command '<b>nope<\/b>'/);
    expect(await page.locator('main img, main script, main b').count()).toBe(0);
    for (const key of ['ArrowUp', 'ArrowUp', 'ArrowUp', 'ArrowDown']) await page.keyboard.press(key);
    expect(await commandInput().inputValue()).toBe('GET "open');
    await enter('LRANGE twins 0 -1');
    await commandInput().pressSequentially('set');
    await screenshot(page, 'commands');
    await redis.run('SET', 'long', 'x'.repeat(1_000_000));
    expect(await enter('GET long')).toMatch(/xOnly the first 256 KiB of 977 KiB are shown\.$/);
    await run('DEL long');
  });

  scenario('takes a highlighted completion on Enter, and never turns a value into an option', async () => {
    const afterKeys = async (line: string, ...keys: string[]) => {
      await commandInput().fill(line);
      await page.getByRole('listbox').waitFor();
      for (const key of keys) await page.keyboard.press(key);
      return commandInput().inputValue();
    };
    await goTo('Command line');
    expect(await afterKeys('hgeta', 'Enter')).toBe('HGETALL ');
    expect(await afterKeys('hget', 'ArrowDown', 'Enter')).toBe('HGETALL ');
    expect(await afterKeys('set k v n', 'ArrowDown', 'Enter')).toBe('set k v NX ');
    expect(await afterKeys('set k v n', 'Tab')).toBe('set k v NX ');
    expect([await enter('set letter n'), await enter('getdel letter'), await enter('ping')]).toEqual([
      'OK',
      '"n"',
      'PONG',
    ]);
  });

  scenario('runs a line in the selected database before the page shows the selection', async () => {
    // The browser may handle the next keys before it reports the address that SELECT has set. This reports none.
    await page.evaluate(`history.replaceState(null, '', '#/commands?store=default&database=4')`);
    expect(await enter('DBSIZE')).toBe('(integer) 0');
  });

  scenario('selects any database of a named store, and keeps a confined user in its store', async () => {
    await run('CONFIG SET databases 250');
    await run('STORE CREATE billing');
    await run('ACL SETUSER billing on >secret store=billing ~* +@all -@admin');
    const selector = page.getByLabel('Database');
    await holding(
      /\/session$/,
      () => enter('SELECT 200'),
      async () => {
        await page.locator('label').getByText('default[200]>').waitFor();
        expect(await selector.inputValue()).toBe('200');
      },
    );
    await selector.locator('option[value="249"]').waitFor({ state: 'attached' });
    expect([await enter('SELECT billing 249'), await enter('SET invoice due')]).toEqual(['OK', 'OK']);
    await button('Log out default').click();
    await logIn('billing', 'secret');
    expect([await enter('SELECT 3'), await enter('DBSIZE')]).toEqual(['OK', '(integer) 0']);
    await page.getByLabel('Database').selectOption('249');
    await page.getByText('billing[249]>').last().waitFor();
    expect(await enter('GET invoice')).toBe('"due"');
    await button('Log out billing').click();
    await logIn('default', PASSWORD);
    await enter('SELECT 0');
    await run('ACL DELUSER billing');
    await run('STORE DROP billing');
  });

  scenario('asks before a dangerous command, and refuses one that blocks', async () => {
    // The second line is typed before the first has its reply.
    await page.keyboard.type('SELECT 5\nSET doomed 1\n');
    await page.getByRole('log').locator('> div', { hasText: 'default[5]> SET doomed 1' }).getByText('OK').waitFor();
    expect(await enter('FLUSHDB', 'Cancel')).toBe('Cancelled. Nothing was run.');
    expect(await enter('DBSIZE')).toBe('(integer) 1');
    await page.keyboard.type('consistency all flushdb\n');
    await dialog().getByText('default[5]> consistency all flushdb').waitFor();
    await screenshot(page, 'dangerous');
    await confirm('Run');
    await page.getByRole('log').locator('> div', { hasText: 'all flushdb' }).getByText('OK').waitFor();
    expect(await enter('DBSIZE')).toBe('(integer) 0');
    expect(await enter('BLPOP queue 0')).toMatch(/needs a Redis client: BLPOP blocks/);
    expect(await enter('SUBSCRIBE news')).toMatch(/needs a Redis client/);
    expect(await run('EXISTS user:1')).toBe(1);
  });

  scenario('keeps the login and the history across a reload, and stores no password', async () => {
    await enter('ACL SETUSER spare on >hunter2', 'Run');
    await page.reload();
    await button('Log out default').waitFor();
    await commandInput().press('ArrowUp');
    expect(await commandInput().inputValue()).toBe('SUBSCRIBE news');
    const stored = () => page.evaluate('JSON.stringify([sessionStorage, localStorage, document.cookie])');
    expect(await stored()).not.toMatch(/hunter2|hypercache-login|hypercache-pad/);
    // Another page of the origin sees what the console leaves behind when it is not reloaded.
    const address = page.url();
    await page.goto(new URL('/healthz', address).href);
    const [, encrypted] = (await page.evaluate<string>(`sessionStorage.getItem('hypercache-login')`)).split(' ');
    expect(Buffer.from(encrypted, 'base64url').toString('latin1')).not.toContain('Basic');
    const [pad] = await page.context().cookies();
    expect([pad.path, pad.expires - Date.now() / 1000 <= 30]).toEqual(['/console', true]);
    await page.goto(address);
    await page.getByLabel('Password').waitFor();
    expect(await stored()).not.toMatch(/SUBSCRIBE|hypercache-login|hypercache-pad/);
    await logIn('default', PASSWORD);
    await button('Log out default').click();
    await page.reload();
    await logIn('default', PASSWORD);
  });

  scenario('says that the count of an audited command is the number of its runs', async () => {
    await visit('events?type=audit');
    await row('Latest events', 'made:*').getByText('times run 1').waitFor();
  });

  scenario('keeps its own reads out of the slow log', async () => {
    await visit('stores');
    await run('CONFIG SET slowlog-log-slower-than 0');
    await run('SLOWLOG RESET');
    for (const [name, path] of [
      ['Changes', 'history'],
      ['Keys', 'scan'],
      ['Memory', 'memory'],
      ['Overview', 'latency'],
      ['Stores', 'stats'],
      ['Diagnostics', 'hotkeys'],
    ]) {
      await Promise.all([page.waitForResponse(new RegExp(`/api/.*/${path}`)), goTo(name)]);
    }
    await row('Slow log', 'SLOWLOG RESET').waitFor();
    const entries = await run('SLOWLOG GET 100');
    await run('CONFIG SET slowlog-log-slower-than 10000');
    expect(entries.map((entry) => entry[3].join(' '))).toEqual(['SLOWLOG RESET']);
  });

  scenario('shows a restricted user only what it may use, and runs its commands with its rights', async () => {
    await run('STORE CREATE shop');
    await run(
      'ACL SETUSER app on >secret store=default ~doc:* +@read +set -@dangerous -history -history-scan -store -hstats -memory',
    );
    await goTo('Overview');
    await button('Log out default').click();
    await run('ACL LOG RESET');
    await logIn('app', 'secret');
    await card('Keys').getByText('4 keys on this page').waitFor();
    await page.reload();
    await card('Keys').getByRole('link', { name: 'doc:1' }).click();
    await card('Selected key').locator('pre').waitFor();
    await keyRow('doc:2').getByText('hash').waitFor();
    expect(await page.getByRole('navigation').getByRole('link').allTextContents()).toEqual([
      'Keys',
      'Search',
      'Command line',
    ]);
    expect(await page.getByLabel('Store').locator('option').allTextContents()).toEqual(['default']);
    expect(await page.getByRole('alert').or(button('Restore keys')).or(card('History')).count()).toBe(0);
    expect(await run('ACL LOG')).toEqual([]);
    await screenshot(page, 'restricted');
    await goTo('Command line');
    await commandInput().fill('hse');
    await commandInput().fill('hset');
    await page.getByRole('note').getByText('not allowed for your user').waitFor();
    expect(await page.getByRole('listbox').count()).toBe(0);
    expect(await enter('SET doc:9 mine')).toBe('OK');
    for (const line of ['GET user:1', 'DEL doc:9', 'SELECT shop'])
      expect(await enter(line)).toMatch(/^\(error\) NOPERM/);
    expect(await enter('FLUSHALL')).toContain('no permissions');
    await button('Log out app').click();
    await logIn('default', PASSWORD);
    await commandInput().press('ArrowUp');
    expect([await commandInput().inputValue(), await page.getByRole('log').locator('> div').count()]).toEqual(['', 0]);
  });

  scenario('lists slow requests and hot keys as text, with links to traces', async () => {
    await run('CONFIG SET slowlog-log-slower-than 0');
    // The keys of earlier scenarios must not fill the list.
    await run('CONFIG RESETSTAT');
    for (let i = 0; i < 30; i++) await redis.run('GET', HTML_KEY);
    await run('CONFIG SET slowlog-log-slower-than 10000');
    await goTo('Diagnostics');
    await row('Slow log', HTML_KEY).first().waitFor();
    const hot = row('Hot keys', HTML_KEY);
    const [request] = await Promise.all([page.waitForRequest(/metadata/), button('Trace a read', hot).click()]);
    const traceId = request.headers().traceparent.split('-')[1];
    await hot.locator(`a[href="http://traces.example/trace/${traceId}"]`).waitFor();
    await hot.getByText(/^≈ \d+$/).waitFor();
    await card('Hot keys').getByText('Over the last one to two minutes.').waitFor();
    expect(await page.locator('main img').count()).toBe(0);
    await screenshot(page, 'diagnostics');
  });

  scenario(
    'shows everything to the documented read-only user, refuses its changes, and notices its removal',
    async () => {
      await run(/^> (ACL SETUSER viewer .*)$/m.exec(readText('docs/guides/console.md'))![1]);
      await button('Log out default').click();
      await logIn('viewer', 'secret');
      const pages = {
        Diagnostics: HTML_KEY,
        Events: 'StoreDropped',
        Stores: 'KiB',
        Changes: 'lacks the right to CLIENT LIST',
        Memory: 'Every key was measured.',
        Overview: 'No partition is moving.',
      };
      for (const [name, text] of Object.entries(pages)) {
        await goTo(name);
        await page.getByText(text).first().waitFor();
        await page.getByText('Loading…').first().waitFor({ state: 'detached' });
        expect(await page.getByRole('alert').allTextContents()).toEqual([]);
      }
      await page.evaluate(`location.hash = '#/changes?match=user:1'`);
      await row('Changes', 'user:1').first().waitFor();
      expect(await page.getByRole('button', { name: /^Undo/ }).count()).toBe(0);
      await page.getByLabel('User').fill('default');
      await button('Search').click();
      await page.getByRole('alert').getByText('no permissions').waitFor();
      await visit('changes?command=set');
      await page.getByRole('alert').getByText('may not filter by command').waitFor();
      await openKey('user:1');
      await row('History', 'Grace').waitFor();
      const edits = page.getByRole('button', {
        name: /^(New key|Set TTL|Delete|Edit|Upload|Add element|Remove|Restore)$/,
      });
      expect(await edits.count()).toBe(0);
      await run('HSET viewed field shown');
      await showKey('viewed');
      await row('Selected key', 'shown').waitFor();
      expect(await edits.count()).toBe(0);
      await run('ACL SETUSER viewer +del');
      await button('Refresh').click();
      await button('Delete').click();
      await run('ACL SETUSER viewer -del');
      await submit('Delete key');
      await dialog().getByText('no permissions').waitFor();
      await confirm('Cancel');
      await run('ACL DELUSER viewer');
      await button('Refresh').click();
      await page.getByText('no longer accepts your credentials').waitFor();
    },
  );

  scenario('lets a team look after its store with its printed URL, and shows it nothing else', async () => {
    const hypercache = async (gateways: string, ...args: string[]) => {
      const words = [join(ROOT, 'dist/apps/cli/src/main.js'), ...args, '--gateways', gateways];
      return (await promisify(execFile)(process.execPath, words)).stdout.trim();
    };
    const { respPort } = server().service.ports;
    const login = ['--password', PASSWORD];
    const url = await hypercache(`127.0.0.1:${respPort}`, 'stores', 'create', 'team', '--user', 'team', ...login);
    const { password } = new URL(url);
    await run('CONFIG SET slowlog-log-slower-than 0');
    for (const line of ['GET foreign', 'SELECT team', 'SET cart:1 full', 'SELECT default']) await run(line);
    await run('CONFIG SET slowlog-log-slower-than 10000');
    await run('ACL LOG RESET');
    await visit('');
    await logIn('team', password);
    await row('Store', 'Browse keys').getByRole('cell', { name: '1', exact: true }).first().waitFor();
    await card('Reads and writes').waitFor();
    await screenshot(page, 'team');
    expect(await card('Ring').or(button('New store')).or(button('Drop')).count()).toBe(0);
    await goTo('Keys');
    await listedKeys(['cart:1']);
    await button('Restore keys').waitFor({ state: 'detached' });
    await goTo('Store');
    await button('Edit').click();
    expect(await dialog().locator('input, select').count()).toBe(2);
    await dialog().getByLabel('Change feed').selectOption('keys');
    await confirm('Save', { History: '1h' });
    await card('Settings of team').getByText('The history is complete since').waitFor();
    const pages = {
      Store: 'Settings of team',
      Keys: 'Restore keys',
      Changes: 'Undo from this change on',
      Memory: 'Every key was measured.',
      Search: 'index',
      'Command line': 'team>',
      Diagnostics: 'Slow log',
    };
    expect(await page.getByRole('navigation').getByRole('link').allTextContents()).toEqual(Object.keys(pages));
    await goTo('Command line');
    await run('CONFIG SET slowlog-log-slower-than 0');
    expect(await enter('SET cart:1 empty')).toBe('OK');
    await run('CONFIG SET slowlog-log-slower-than 10000');
    for (const [name, text] of Object.entries(pages)) {
      await goTo(name);
      await page.getByText(text).first().waitFor();
      await page.getByText('Loading…').first().waitFor({ state: 'detached' });
      expect([name, await page.getByRole('alert').allTextContents()]).toEqual([name, []]);
      expect(await page.getByRole('main').textContent()).not.toMatch(/foreign|default\b/);
    }
    await row('Slow log', 'SET cart:1').first().waitFor();
    await row('Hot keys', 'cart:1').waitFor();
    const [doctor, top] = await Promise.all([
      hypercache(url, 'doctor'),
      hypercache(url, 'top', '--count', '1', '--interval', '1'),
    ]);
    expect(doctor).toBe('No problems found.');
    expect(top).toMatch(/health ok\nstore team .*\nkeys 1 .*cart:1/s);
    expect(await run('ACL LOG')).toEqual([]);
    await button('Log out team').click();
  });

  scenario('logs in with a token, and reports a gateway that has stopped', async () => {
    await page.getByLabel('Use a token').check();
    await page.getByLabel('Token', { exact: true }).fill(TOKEN);
    await page.keyboard.press('Enter');
    await goTo('Overview');
    await row('Nodes', 'standalone-1').first().waitFor();
    expect(await page.getByRole('link', { name: 'Command line' }).count()).toBe(0);
    await server().service.kill();
    await card('Nodes').getByText('The gateway did not reply. The data below may be out of date.').waitFor();
    await page.setViewportSize({ width: 420, height: 820 });
    await screenshot(page, 'narrow');
  });
});

describe('the console of a cluster', () => {
  onNewCluster();

  scenario('counts each key of a store once', async () => {
    await run('STORE CREATE web');
    for (const line of ['SET a 1', 'SELECT 1', 'MSET b 1 c 1', 'SELECT web', 'MSET a 1 b 1 c 1 d 1 e 1', 'SELECT 0'])
      await run(line);
    await goTo('Stores');
    const counts = () => card('Stores').locator('tbody tr > :nth-child(6)').allTextContents();
    await eventually('the keys are counted', async () => expect(await counts()).toEqual(['3', '5']), 60_000);
  });

  scenario('removes a list element and runs a command across nodes, and logs no polling', async () => {
    await run('RPUSH twins a b a c');
    await openKey('twins');
    await button('Remove', card('Selected key').locator('tbody tr').nth(2)).click();
    await confirm('Remove');
    await goTo('Command line');
    expect(await enter('LRANGE twins 0 -1')).toBe('1) "a"\n2) "b"\n3) "c"');
    expect(await enter('MGET a b')).toBe('1) "1"\n2) (nil)');
    await run('CONFIG SET slowlog-log-slower-than 0');
    await run('SLOWLOG RESET');
    await Promise.all([
      page.waitForResponse(/cluster\/stats/),
      page.waitForResponse(/cluster\/latency/),
      goTo('Overview'),
    ]);
    const entries = await run('SLOWLOG GET 100');
    await run('CONFIG SET slowlog-log-slower-than 10000');
    expect(entries.map((entry) => entry[3].join(' '))).toEqual(['SLOWLOG RESET']);
  });

  scenario('refuses every edit of a value that has changed or is gone', async () => {
    const long = 'x'.repeat(300_000);
    for (const line of ['HSET race:h f old', 'ZADD race:z 1.5 m', `SET race:s ${long}`, 'JSON.SET race:j $ [1]'])
      await run(line);
    for (const [key, action, label, change, fields] of [
      ['race:h', 'Edit', 'Save', 'HSET race:h f second', { Value: 'mine' }],
      ['race:z', 'Edit', 'Save', 'ZADD race:z 2 m', { Score: '9' }],
      ['race:h', 'Remove', 'Remove', 'HSET race:h f third', {}],
      ['race:z', 'Remove', 'Remove', 'ZADD race:z 3 m', {}],
      ['race:j', 'Edit', 'Save', 'JSON.SET race:j $ [2]', { JSON: '[9]' }],
      ['race:s', 'Upload', 'Replace', 'APPEND race:s y', {}],
    ] as const) {
      await showKey(key);
      await button(action).click();
      if (action === 'Upload')
        await dialog()
          .getByLabel('File')
          .setInputFiles({ name: 'a', mimeType: 'text/plain', buffer: Buffer.from('mine') });
      // The other change comes at the last moment, when the page has sent its write.
      const isWrite = (method: string) => method === 'PUT' || method === 'POST';
      await page.route(/\/(collections|documents|keys)\//, async (route) => {
        if (isWrite(route.request().method())) await run(change);
        await route.continue();
      });
      await refused(label, 'has changed since it was loaded', fields).finally(() => page.unrouteAll());
    }
    await showKey('race:h');
    await button('Add element').click();
    await refused('Add', 'exists already', { Field: 'f', Value: 'mine' });
    const values = [];
    for (const line of ['HGET race:h f', 'ZSCORE race:z m', 'JSON.GET race:j', 'STRLEN race:s'])
      values.push(await run(line));
    expect(values).toEqual(['third', '3', '[2]', long.length + 1]);
    await button('Add element').click();
    await run('PEXPIREAT race:h 1');
    await refused('Add', 'The key is gone', { Field: 'g', Value: 'mine' });
    expect(await run('DEL race:h race:z race:j race:s')).toBe(3);
  });
});
