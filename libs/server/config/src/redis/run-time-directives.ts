/** How CONFIG SET treats the directives of a redis.conf that are not a run-time setting. */
import type { DirectiveVerdict } from '#libs/foundation/ports';
import { isDirective, isIgnored, OF_PROCESS, REFUSED, TLS_BETWEEN_NODES, TLS_RESTRICTIONS } from './names.js';

const SECRET = /(?:auth|-pass|^(?:master|primary)user)$/;
const AT_START = 'can be set at start only: in the file or by a flag, then restart the node';
const QUORUM = 'give the store the write consistency QUORUM or ALL, or make it durable';

type Guard = readonly [off: string, instead: string];

/** Directives that promise a protection which CONFIG SET cannot provide, each with the value that turns it off. */
const GUARDS: ReadonlyMap<string, Guard> = new Map<string, Guard>([
  ['min-replicas-to-write', ['0', QUORUM]],
  ['min-slaves-to-write', ['0', QUORUM]],
  ['replica-read-only', ['no', 'every gateway accepts writes; deny them with ACL rules']],
  ['slave-read-only', ['no', 'every gateway accepts writes; deny them with ACL rules']],
  ['hide-user-data-from-log', ['no', 'set logging.include_keys to no, which also applies in debug mode']],
  ['import-mode', ['no', 'keys would still expire and be evicted']],
  ...[...REFUSED].map(([name, instead]) => [name, ['', instead]] as const),
  ...[...TLS_RESTRICTIONS].map(
    ([name, off]) => [name, [off, 'the settings under tls have no such restriction']] as const,
  ),
  ...TLS_BETWEEN_NODES.map((name) => [name, ['no', 'set nats.tls and tls.binary, then restart the nodes']] as const),
]);

/** Returns undefined for a name that is no directive. Never quotes the value. */
export function directiveVerdict(name: string, value: string): DirectiveVerdict | undefined {
  const guard = GUARDS.get(name);
  if (guard !== undefined) {
    const [off, instead] = guard;
    const isOff = value.toLowerCase() === off || (REFUSED.has(name) && /^no one$/i.test(value));
    return isOff ? { kind: 'ignored' } : { kind: 'refused', reason: `it cannot be ignored safely: ${instead}` };
  }
  if (isIgnored(name) && !OF_PROCESS.includes(name)) return { kind: SECRET.test(name) ? 'secret' : 'ignored' };
  return isDirective(name) ? { kind: 'refused', reason: AT_START } : undefined;
}
