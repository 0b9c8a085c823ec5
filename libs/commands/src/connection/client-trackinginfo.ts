/** CLIENT TRACKINGINFO: a map of the connection's tracking flags, redirection and prefixes. */
import { textSet, writeData } from '../context/reply-data.js';
import type { ClientTracking } from '../context/client-tracking.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

export const clientTrackinginfo = defineGatewayCommand({
  id: 1063,
  name: 'client|trackinginfo',
  arity: 2,
  flags: ['noscript', 'loading', 'stale'],
  group: 'connection',
  since: '6.2.0',
  summary: "Returns the connection's settings for client-side caching.",
  complexity: 'O(1)',
  run,
});

function run({ session: { tracking }, reply }: GatewayContext): void {
  const flags = tracking === undefined ? ['off'] : flagsOf(tracking);
  const { redirectId = -1, prefixes = [] } = tracking?.options ?? {};
  writeData(reply, { flags: textSet(flags), redirect: redirectId, prefixes });
}

function flagsOf({ options: { mode, isNoLoop }, hasCachingFlag, isRedirectBroken }: ClientTracking): string[] {
  const flags = mode === 'default' ? ['on'] : ['on', mode];
  if (hasCachingFlag && mode === 'optin') flags.push('caching-yes');
  if (hasCachingFlag && mode === 'optout') flags.push('caching-no');
  if (isNoLoop) flags.push('noloop');
  if (isRedirectBroken) flags.push('broken_redirect');
  return flags;
}
