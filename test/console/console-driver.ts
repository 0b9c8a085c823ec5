// Opens the web console in Chromium on a new server or cluster, and operates it as a user does.
import type { Browser, Page, Route } from 'playwright-core';
import { launchChromium, openConsole, type Tab } from '../support/browser.js';
import {
  type Endpoint,
  type HyperCacheCluster,
  type Standalone,
  startCluster,
  startStandalone,
} from '../support/hypercache.js';
import { downAfter } from '../support/patience.js';
import { RawConnection } from '../support/raw-connection.js';
import { eventually } from '../support/until.js';

export const LIMIT_MS = 300_000;
export const PASSWORD = 'pässword';
export const TOKEN = 'token-of-the-console-tests';
export const HTML_KEY = '<img src=x onerror=alert(1)>';
export const HTML_VALUE = '</pre><script>alert(2)</script><b>bold</b>';

export const scenario = (name: string, body: () => Promise<void>) => it(name, body, LIMIT_MS);

/** Call this at the top level of a spec file. `onOpen` receives each new page, and a connection to its server. */
export function useConsole(onOpen: (opened: { page: Page; redis: RawConnection }) => void) {
  let browser: Browser;
  let tab: Tab;
  let page: Page;
  let redis: RawConnection;

  const run = (line: string) => redis.run(...line.split(' '));
  const card = (name: string) => page.getByRole('region', { name, exact: true });
  const dialog = () => page.getByRole('dialog');
  const button = (name: string, within = page.locator('body')) => within.getByRole('button', { name, exact: true });
  const row = (name: string, text: string) => card(name).getByRole('row').filter({ hasText: text });
  const goTo = (name: string) => page.getByRole('navigation').getByRole('link', { name }).click();

  /** Fills the fields of the open dialog by their labels, and submits it. */
  async function submit(label: string, fields: Record<string, string> = {}): Promise<void> {
    for (const [name, value] of Object.entries(fields)) await dialog().getByLabel(name, { exact: true }).fill(value);
    await button(label, dialog()).click();
  }

  async function confirm(label: string, fields?: Record<string, string>): Promise<void> {
    await submit(label, fields);
    await dialog().waitFor({ state: 'detached' });
  }

  async function openKey(key: string | Uint8Array): Promise<void> {
    const encoded = Buffer.from(key).toString('base64url');
    await page.evaluate(`location.hash = '#/keys?store=default&database=0&key=${encoded}'`);
    await page.locator(`a[href$="key=${encoded}"][aria-current=true]`).waitFor();
  }

  /** Opens a key that the list may not show. */
  async function showKey(key: string): Promise<void> {
    await page.evaluate(
      `location.hash = '#/keys?store=default&database=0&key=${Buffer.from(key).toString('base64url')}'`,
    );
    await card('Selected key').getByRole('heading', { name: key, exact: true }).waitFor();
  }

  const visit = (route: string) => page.evaluate(`location.hash = ${JSON.stringify(`#/${route}`)}`);
  const listedKeys = (names: string[]) =>
    eventually(
      'the keys are listed',
      async () => expect(await card('Keys').locator('a code').allTextContents()).toEqual(names),
      60_000,
    );

  async function search(label: string, text: string): Promise<void> {
    await page.getByLabel(label, { exact: true }).fill(text);
    await button('Search').click();
  }

  /** Submits the open dialog, expects a refusal, and closes it. */
  async function refused(label: string, reason: string, fields?: Record<string, string>): Promise<void> {
    await submit(label, fields);
    await dialog().getByRole('alert').getByText(reason).waitFor();
    await confirm('Cancel');
  }

  async function atWidth(width: number, check: () => Promise<void>): Promise<void> {
    const before = page.viewportSize()!;
    await page.setViewportSize({ width, height: 720 });
    await check().finally(() => page.setViewportSize(before));
  }

  const commandInput = () => page.getByRole('combobox', { name: 'Command' });
  const namesIn = (title: string) => card(title).getByRole('listitem').allTextContents();
  const keyRow = (text: string) => card('Keys').locator('.key-row').filter({ hasText: text });

  /** Runs a line in the command line, and returns the text below it. */
  async function enter(line: string, answer?: 'Run' | 'Cancel'): Promise<string> {
    const entries = page.getByRole('log').locator('> div');
    const entry = entries.nth(await entries.count());
    await commandInput().fill(line);
    await commandInput().press('Enter');
    if (answer !== undefined) await confirm(answer);
    await entry.locator('pre').waitFor({ state: 'attached' });
    return (await entry.locator('> :not(:first-child)').allTextContents()).join('');
  }

  /** Performs `action`, and holds back the next request to `path` until `meanwhile` has ended. */
  async function holding(
    path: RegExp,
    action: () => Promise<unknown>,
    meanwhile: () => Promise<unknown>,
  ): Promise<void> {
    let hold: (route: Route) => void;
    const held = new Promise<Route>((resolve) => (hold = resolve));
    await page.route(path, (route) => hold(route), { times: 1 });
    await action();
    const route = await held;
    await meanwhile().finally(() => route.continue());
  }

  async function paste(lines: string[]): Promise<void> {
    await commandInput().fill(lines.join('\n'));
    await commandInput().press('Enter');
  }

  async function logIn(user: string, password: string): Promise<void> {
    await page.getByLabel('User').fill(user);
    await page.getByLabel('Password').fill(password);
    await page.keyboard.press('Enter');
  }

  beforeAll(async () => {
    browser = await launchChromium();
  }, LIMIT_MS);
  afterAll(() => browser?.close(), LIMIT_MS);
  afterEach(async () => {
    // A failed test must not leave a dialog open for the next one.
    await page.keyboard.press('Escape');
    expect(tab.faults.splice(0)).toEqual([]);
  }, LIMIT_MS);

  async function open({ respPort, httpPort }: Endpoint): Promise<void> {
    redis = await RawConnection.open(respPort);
    tab = await openConsole(browser, httpPort);
    page = tab.page;
    onOpen({ page, redis });
  }

  async function close(): Promise<void> {
    redis?.close();
    await page?.close();
  }

  /** Gives the current `describe` a server with a password and a history. The page shows the login form. */
  function onStandalone(): () => Standalone {
    let server: Standalone;
    beforeAll(async () => {
      server = await startStandalone({
        HC_PASSWORD: PASSWORD,
        HC_SECURITY_REST_TOKENS: TOKEN,
        HC_HTTP_TRACE_URL: 'http://traces.example/trace/{trace_id}',
      });
      await open(server.service.ports);
      await redis.run('AUTH', Buffer.from(PASSWORD));
      await run('STORE ALTER default HISTORY 1h');
      await eventually('the history has begun', async () => expect(await run('GETAT none -0s')).toBeNull(), LIMIT_MS);
    }, LIMIT_MS);
    afterAll(async () => {
      await close();
      await server?.stop();
    }, LIMIT_MS);
    return () => server;
  }

  /** Gives the current `describe` a cluster with three replicas, which needs no login. */
  function onNewCluster(environment: Record<string, string> = {}): () => HyperCacheCluster {
    let cluster: HyperCacheCluster;
    beforeAll(async () => {
      // Chromium competes for the CPU, and only a killed node may be marked down.
      cluster = await startCluster({ environment: { HC_REPLICATION_FACTOR: '3', ...environment, ...downAfter() } });
      await cluster.whenReady();
      await open(cluster.gateways[0].ports);
    }, LIMIT_MS);
    afterAll(async () => {
      await close();
      await cluster?.stop();
    }, LIMIT_MS);
    return () => cluster;
  }

  return {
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
    namesIn,
    keyRow,
    enter,
    paste,
    holding,
    logIn,
  };
}
