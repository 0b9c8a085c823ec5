/** CLIENT TRACKINGINFO: a map of the connection's tracking flags, redirection and prefixes. */
import { latin1Bytes } from '#libs/foundation/kernel';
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
  const prefixes = tracking?.options.prefixes ?? [];
  reply.mapHeader(3);
  reply.bulkText('flags');
  reply.setHeader(flags.length);
  for (const flag of flags) reply.bulkText(flag);
  reply.bulkText('redirect');
  reply.integer(tracking?.options.redirectId ?? -1);
  reply.bulkText('prefixes');
  reply.arrayHeader(prefixes.length);
  for (const prefix of prefixes) reply.bulk(latin1Bytes(prefix));
}

function flagsOf({ options: { mode, isNoLoop }, hasCachingFlag, isRedirectBroken }: ClientTracking): string[] {
  const flags = mode === 'default' ? ['on'] : ['on', mode];
  if (hasCachingFlag && mode === 'optin') flags.push('caching-yes');
  if (hasCachingFlag && mode === 'optout') flags.push('caching-no');
  if (isNoLoop) flags.push('noloop');
  if (isRedirectBroken) flags.push('broken_redirect');
  return flags;
}
