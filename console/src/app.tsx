/** Shows the login form if the gateway asks for credentials, and otherwise the navigation and the current page. */
import { type ComponentType, type ReactNode, useEffect, useState } from 'react';
import { setAuthorization, watchUnauthorized } from './api/client.js';
import { DiagnosticsPage } from './pages/diagnostics-page.js';
import { EventsPage } from './pages/events-page.js';
import { KeysPage } from './pages/keys/keys-page.js';
import { checkLogin, LoginPage } from './pages/login-page.js';
import { OverviewPage } from './pages/overview/overview-page.js';
import { StoresPage } from './pages/stores-page.js';
import { PageBoundary } from './parts/page-boundary.js';
import { ThemeSelect } from './parts/theme-select.js';
import { useRoute } from './route.js';

const PAGES: readonly { readonly path: string; readonly title: string; readonly Page: ComponentType }[] = [
  { path: 'overview', title: 'Overview', Page: OverviewPage },
  { path: 'stores', title: 'Stores', Page: StoresPage },
  { path: 'keys', title: 'Keys', Page: KeysPage },
  { path: 'diagnostics', title: 'Diagnostics', Page: DiagnosticsPage },
  { path: 'events', title: 'Events', Page: EventsPage },
];

type Session =
  | { readonly state: 'checking' | 'anonymous' | 'logged-out' | 'expired' }
  | { readonly state: 'logged-in'; readonly user: string };

export function App(): ReactNode {
  const [session, setSession] = useState<Session>({ state: 'checking' });
  const { page } = useRoute();
  const { path, title, Page } = PAGES.find((each) => each.path === page) ?? PAGES[0];
  const isAdmitted = session.state === 'anonymous' || session.state === 'logged-in';

  useEffect(() => {
    watchUnauthorized(() => {
      setAuthorization(undefined);
      setSession(({ state }) => ({ state: state === 'logged-in' || state === 'expired' ? 'expired' : 'logged-out' }));
    });
    // After any failure but a 401, the pages report the error themselves and keep polling.
    const admit = (): void => setSession((old) => (old.state === 'checking' ? { state: 'anonymous' } : old));
    checkLogin().then(admit, admit);
  }, []);

  const logOut = (): void => {
    setAuthorization(undefined);
    setSession({ state: 'logged-out' });
  };

  return (
    <>
      <title>{`${isAdmitted ? title : 'Log in'} · HyperCache`}</title>
      <header className="top">
        <span className="brand">
          <img src="icon.svg" alt="" width={20} height={20} /> HyperCache
        </span>
        <nav aria-label="Pages">
          {isAdmitted &&
            PAGES.map((each) => (
              <a key={each.path} href={`#/${each.path}`} aria-current={each.path === path ? 'page' : undefined}>
                {each.title}
              </a>
            ))}
        </nav>
        <ThemeSelect />
        {session.state === 'logged-in' && <button onClick={logOut}>Log out {session.user}</button>}
      </header>
      <main>
        {isAdmitted && (
          <PageBoundary key={path}>
            <h1 className="unseen">{title}</h1>
            <Page />
          </PageBoundary>
        )}
        {(session.state === 'logged-out' || session.state === 'expired') && (
          <LoginPage
            hasExpired={session.state === 'expired'}
            onLogin={(user) => setSession({ state: 'logged-in', user })}
          />
        )}
      </main>
    </>
  );
}
