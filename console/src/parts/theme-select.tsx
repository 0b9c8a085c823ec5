import { type ReactNode, useLayoutEffect, useState } from 'react';

const STORAGE_KEY = 'hypercache-theme';

/** Returns undefined if the browser's settings block storage. */
function storage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    return undefined;
  }
}

export function ThemeSelect(): ReactNode {
  const [theme, setTheme] = useState(() => storage()?.getItem(STORAGE_KEY) ?? 'system');
  useLayoutEffect(() => {
    document.documentElement.setAttribute('data-theme', theme);
    storage()?.setItem(STORAGE_KEY, theme);
  }, [theme]);
  return (
    <select aria-label="Theme" value={theme} onChange={(event) => setTheme(event.target.value)}>
      <option value="system">System theme</option>
      <option value="light">Light</option>
      <option value="dark">Dark</option>
    </select>
  );
}
