import type { Finding } from './diagnosis.js';
import { RUNBOOKS } from './runbooks.js';

const DEFAULT_USER_OPEN: Finding = {
  severity: 'notice',
  code: 'default-user-open',
  problem:
    'Users with limited rights protect nothing, because the user default needs no login. A Redis client without a login has all rights, and without REST tokens so has any HTTP token.',
  action: 'Give the user default a password with security.password.',
  runbook: RUNBOOKS.users,
};

/** `info` is the reply to INFO hypercache. */
export function openDefaultFindings(info: string): Finding[] {
  return /^default_bypasses_rules:1$/m.test(info) ? [DEFAULT_USER_OPEN] : [];
}
