/** Shows the login form if the gateway asks for credentials, and otherwise the pages that the user may use. */
import { type ComponentType, type ReactNode, useEffect, useState } from 'react';
import { CHANGES_ROUTE } from './api/changes.js';
import { get, hasAuthorization, setAuthorization, watchUnauthorized } from './api/client.js';
import { MEMORY_ROUTE } from './api/prefixes.js';
import { COMMAND_ROUTE, type Session, SessionContext } from './api/session.js';
import { unattendedChanges } from './api/unattended.js';
import { useResource } from './api/use-resource.js';
import { useShared } from './data/shared-state.js';
import { ChangesPage } from './pages/changes/changes-page.js';
import { CommandsNotice, CommandsPage, useUnloadWarning } from './pages/commands/commands-page.js';
import { drainedQueues, dropLines } from './pages/commands/line-queue.js';
import { forgetCommands } from './pages/commands/transcript.js';
import { DiagnosticsPage } from './pages/diagnostics-page.js';
import { EventsPage } from './pages/events-page.js';
import { KeysPage } from './pages/keys/keys-page.js';
import { LoginPage } from './pages/login-page.js';
import { MemoryPage } from './pages/memory/memory-page.js';
import { OverviewPage } from './pages/overview/overview-page.js';
import { SearchPage } from './pages/search-page.js';
import { OwnStorePage, StoresPage } from './pages/stores/stores-page.js';
import { Empty, Loaded, UnattendedChanges } from './parts/feedback.js';
import { PageBoundary } from './parts/page-boundary.js';
import { ThemeSelect } from './parts/theme-select.js';
import { pageLink, routeOf, useRoute } from './route.js';

interface PageRow {
  readonly path: string;
  readonly title: string;
  readonly Page: ComponentType;
  /** The page is shown to a user who may use any of these. */
  readonly routes: readonly string[];
  /** If set, the page is shown only to users who are confined to a store, or only to the others. */
  readonly isForConfined?: boolean;
}

const PAGES: readonly PageRow[] = [
  {
    path: 'overview',
    title: 'Overview',
    Page: OverviewPage,
    routes: ['GET cluster', 'GET cluster/partitions', 'GET cluster/moves', 'GET cluster/latency', 'GET cluster/stats'],
    isForConfined: false,
  },
  { path: 'stores', title: 'Stores', Page: StoresPage, routes: ['GET stores'], isForConfined: false },
  {
    path: 'stores',
    title: 'Store',
    Page: OwnStorePage,
    routes: ['GET stores', 'GET cluster/stats'],
    isForConfined: true,
  },
  {
    path: 'keys',
    title: 'Keys',
    Page: KeysPage,
    routes: ['GET stores/{store}/scan', 'GET stores/{store}/metadata/{key}'],
  },
  { path: 'changes', title: 'Changes', Page: ChangesPage, routes: [CHANGES_ROUTE] },
  { path: 'memory', title: 'Memory', Page: MemoryPage, routes: [MEMORY_ROUTE] },
  { path: 'search', title: 'Search', Page: SearchPage, routes: ['GET stores/{store}/indexes'] },
  { path: 'commands', title: 'Command line', Page: CommandsPage, routes: [COMMAND_ROUTE] },
  {
    path: 'diagnostics',
    title: 'Diagnostics',
    Page: DiagnosticsPage,
    routes: ['GET cluster/slowlog', 'GET cluster/hotkeys'],
  },
  { path: 'events', title: 'Events', Page: EventsPage, routes: ['GET cluster/events'] },
];

export function App(): ReactNode {
  const [state, setState] = useState<'admitted' | 'logged-out' | 'expired'>('admitted');
  const leave = (next: 'logged-out' | 'expired'): void => {
    setAuthorization(undefined);
    dropLines();
    forgetCommands();
    unattendedChanges.set([]);
    setState((old) => (old === 'admitted' ? next : old));
  };
  useEffect(() => watchUnauthorized(() => leave(hasAuthorization() ? 'expired' : 'logged-out')), []);
  useUnloadWarning();
  const logOut = (): void => {
    // The next user may have no right to the selected store or database.
    if (hasAuthorization()) location.replace(`#/${routeOf(location.hash).page}`);
    leave('logged-out');
  };
  if (state === 'admitted') return <Pages onLeave={logOut} />;
  return (
    <Frame title="Log in">
      <LoginPage hasExpired={state === 'expired'} onLogin={() => setState('admitted')} />
    </Frame>
  );
}

function Pages({ onLeave }: { readonly onLeave: () => void }): ReactNode {
  const route = useRoute();
  const { page } = route;
  // Rights, stores and databases can change, so they are read again for each page and place, and after commands.
  const revision = `${pageLink(page, route)} ${useShared(drainedQueues)}`;
  const resource = useResource('session', () => get<Session>('session'), { revision });
  const session = resource.data;
  if (session === undefined) {
    return (
      <Frame title="Loading">
        <Loaded resource={resource}>{() => null}</Loaded>
      </Frame>
    );
  }
  const offered = PAGES.filter(({ isForConfined = session.confined }) => isForConfined === session.confined);
  const pages = offered.filter(({ routes }) => routes.some((each) => session.routes.includes(each)));
  const current = pages.find(({ path }) => path === page) ?? pages.at(0);
  const links = pages.map((each) => (
    <a key={each.path} href={pageLink(each.path, route)} aria-current={each === current ? 'page' : undefined}>
      {each.title}
    </a>
  ));
  const lacksRights = session.restricted || pages.length < offered.length;
  const account = (hasAuthorization() || lacksRights) && (
    <button onClick={onLeave}>{hasAuthorization() ? `Log out ${session.user ?? ''}` : 'Log in'}</button>
  );
  return (
    <SessionContext value={session}>
      <Frame title={current?.title ?? 'No access'} links={links} account={account}>
        {current === undefined ? (
          <Empty>Your user may not use any page of the console.</Empty>
        ) : (
          <PageBoundary key={current.path}>
            <h1 className="unseen">{current.title}</h1>
            {current.Page !== CommandsPage && <CommandsNotice />}
            <UnattendedChanges />
            <current.Page />
          </PageBoundary>
        )}
      </Frame>
    </SessionContext>
  );
}

interface FrameProps {
  readonly title: string;
  readonly links?: ReactNode;
  readonly account?: ReactNode;
  readonly children: ReactNode;
}

function Frame({ title, links, account, children }: FrameProps): ReactNode {
  return (
    <>
      <title>{`${title} · HyperCache`}</title>
      <header className="top">
        <span className="brand">
          <img src="icon.svg" alt="" width={20} height={20} /> HyperCache
        </span>
        <nav aria-label="Pages">{links}</nav>
        <ThemeSelect />
        {account}
      </header>
      <main>{children}</main>
    </>
  );
}
