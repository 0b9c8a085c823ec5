/** The findings of `doctor` about logins. They come from INFO, which a standalone server has too. */
import { type OverriddenPart, overrideAdvice } from '#libs/control/cluster';
import { namesIn } from './cluster-state.js';
import type { Finding } from './diagnosis.js';
import { unlessRefused } from './failures.js';
import type { Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';

const NATS_OPEN: Finding = {
  severity: 'warning',
  code: 'nats-open',
  problem: 'Clients need a login and NATS does not, so anyone who reaches NATS can read and change all data.',
  action: 'Give NATS a login, such as the users in infra/nats/nats-users.conf.',
  runbook: RUNBOOKS.natsLogin,
};

const DEFAULT_USER_OPEN: Finding = {
  severity: 'notice',
  code: 'default-user-open',
  problem:
    'Users with limited rights protect nothing, because the user default needs no login. A Redis client without a login has all rights, and without REST tokens so has an HTTP client.',
  action: 'Give the user default a password with security.password.',
  runbook: RUNBOOKS.users,
};

/** Returns the section `hypercache` of INFO, or an empty text if the user may not run INFO. */
export async function readOwnInfo(gateway: Gateway): Promise<string> {
  return String((await unlessRefused(gateway.run('INFO', 'hypercache'), /^NOPERM/)) ?? '');
}

export function accessFindings(info: string): Finding[] {
  const overridden = namesIn(/^overridden_users:(.*)$/m.exec(info)?.[1]).map(overriddenUser);
  return [
    ...(/^nats_bypasses_login:1$/m.test(info) ? [NATS_OPEN] : []),
    ...overridden,
    ...(/^default_bypasses_rules:1$/m.test(info) ? [DEFAULT_USER_OPEN] : []),
  ];
}

function overriddenUser(entry: string): Finding {
  const [encodedName, list] = entry.split('=');
  const name = decodeURIComponent(encodedName);
  const parts = list.split('+') as OverriddenPart[];
  return {
    severity: 'warning',
    code: 'user-overridden',
    problem: `A change at run time overrides the configured ${parts.join(' and ')} of the user ${name}.`,
    action: overrideAdvice(name, parts),
    runbook: RUNBOOKS.users,
  };
}
