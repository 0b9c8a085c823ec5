// The key list and the key tree of the web console in Chromium, with many keys.
import type { Browser } from 'playwright-core';
import { launchChromium, openConsole, screenshot, type Tab } from '../support/browser.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { explorationSize } from '../support/long-run.js';
import { fileNeeds } from '../support/prerequisites.js';
import { RawConnection } from '../support/raw-connection.js';

fileNeeds('chromium');

const LIMIT_MS = 300_000;
const KEYS = explorationSize({ short: 200_000, long: 1_000_000 });
/** The tree shows this many keys of a prefix. */
const SHOWN = 200;
const KEYS_PER_COMMAND = 2000;

let server: Standalone;
let browser: Browser;
let tab: Tab;
let scans = 0;

const formatted = (count: number): string => count.toLocaleString('en-US');
const keys = () => tab.page.getByRole('region', { name: 'Keys' });
const button = (name: string | RegExp) => keys().getByRole('button', { name, exact: true });

beforeAll(async () => {
  [server, browser] = await Promise.all([startStandalone({}), launchChromium()]);
  const redis = await RawConnection.open(server.service.ports.respPort);
  const nameOf = (index: number) => (index % 4 === 0 ? `user:${index}:cart` : `session:${index}`);
  for (let first = 0; first < KEYS; first += KEYS_PER_COMMAND) {
    await redis.run('MSET', ...Array.from({ length: KEYS_PER_COMMAND }, (_, i) => [nameOf(first + i), 'v']).flat());
  }
  await redis.run('HSET', 'rare:1', 'f', 'v');
  redis.close();
  tab = await openConsole(browser, server.service.ports.httpPort);
  tab.page.setDefaultTimeout(LIMIT_MS);
  tab.page.on('request', (request) => request.url().includes('/scan?') && scans++);
}, LIMIT_MS);
afterAll(async () => {
  await browser?.close();
  await server?.stop();
}, LIMIT_MS);
afterEach(() => expect(tab.faults.splice(0)).toEqual([]));

it(
  'lists and describes one page without walking the keyspace',
  async () => {
    await tab.page.getByRole('link', { name: 'Keys' }).click();
    await keys().getByText('keys on this page').waitFor();
    await keys().locator('.key-row').last().getByText('string').waitFor();
    expect(await keys().getByRole('link').count()).toBeLessThan(300);
    expect(scans).toBeLessThan(4);
  },
  LIMIT_MS,
);

it(
  'builds the tree while it is in use, can stop and continue, and renders a bounded number of rows',
  async () => {
    await button('Tree').click();
    await button('session:').click();
    await button('Stop').click();
    await button('Continue').click();
    await button('user:').click();
    await keys()
      .getByText(`${formatted(KEYS + 1)} keys in all`)
      .waitFor({ timeout: LIMIT_MS });
    expect(await keys().locator('.key-row').count()).toBeLessThan(500);
    await button(`${formatted(KEYS / 4 - SHOWN)} more: show as a list`).waitFor();
    await keys()
      .getByText(`The tree leaves out ${formatted(KEYS / 4 - SHOWN)} of these`)
      .waitFor();
    await button('user:').click();
    await button('rare:').click();
    await keys().getByText('hash', { exact: true }).last().waitFor();
    await screenshot(tab.page, 'many-keys');
    await button(`${formatted((3 * KEYS) / 4 - SHOWN)} more: show as a list`).click();
    await keys().getByText('keys on this page').waitFor();
    expect(await keys().getByLabel('Pattern').inputValue()).toBe('session:*');
  },
  LIMIT_MS,
);
