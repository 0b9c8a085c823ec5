/** Selects clients for CLIENT LIST, KILL and UNBLOCK, on this gateway and on the others. */
import type { ClientSession } from '../context/client-session.js';
import type { ClientFilter, RemoteOutcome } from '../context/remote-clients.js';
import { flagLetters } from './client-line.js';

type Test = (session: ClientSession, value: string, nowMs: number) => boolean;

/** The prefix that negates a condition. */
export const NOT = 'not-';

/** The conditions by name. `id` is used only negated, with a list of ids. An attribute that is not set equals no value. */
export const CLIENT_TESTS: ReadonlyMap<string, Test> = new Map<string, Test>([
  ['id', ({ id }, ids) => ` ${ids} `.includes(` ${id} `)],
  ['type', ({ subscriptions }, type) => type === (subscriptions === undefined ? 'normal' : 'pubsub')],
  ['user', ({ user }, value) => user === value],
  // No option has this name, because options are read in lower case.
  ['ownStore', ({ ownStore }, value) => ownStore === value],
  ['addr', ({ remoteAddress }, value) => remoteAddress === value],
  ['laddr', ({ localAddress }, value) => localAddress === value],
  ['ip', ({ remoteAddress }, ip) => remoteAddress.replace(/^\[?(.*?)]?:\d+$/, '$1') === ip],
  ['name', ({ name }, value) => name !== '' && name === value],
  ['lib-name', ({ libraryName }, value) => libraryName !== '' && libraryName === value],
  ['lib-ver', ({ libraryVersion }, value) => libraryVersion !== '' && libraryVersion === value],
  ['db', ({ database }, value) => database === Number(value)],
  ['flags', (session, letters) => [...letters].every((letter) => flagLetters(session).includes(letter))],
  ['capa', ({ followsRedirects }, letters) => letters === '' || followsRedirects],
  ['maxage', ({ connectedAtMs }, seconds, nowMs) => nowMs - connectedAtMs >= 1000 * Number(seconds)],
  ['idle', ({ lastCommandAtMs }, seconds, nowMs) => nowMs - lastCommandAtMs >= 1000 * Number(seconds)],
]);

/** No client meets a condition that this release does not know. */
export function matchesClient(session: ClientSession, { ids, conditions }: ClientFilter, nowMs: number): boolean {
  if (ids?.has(session.id) === false) return false;
  for (const [name, value] of conditions) {
    const isNegated = name.startsWith(NOT);
    const test = CLIENT_TESTS.get(isNegated ? name.slice(NOT.length) : name);
    if (test === undefined || test(session, value, nowMs) === isNegated) return false;
  }
  return true;
}

/** Limits a filter for the other gateways to the clients that a confined user may see. */
export function filterFor({ ownStore }: ClientSession, filter: ClientFilter): ClientFilter {
  return ownStore === undefined
    ? filter
    : { ...filter, conditions: new Map(filter.conditions).set('ownStore', ownStore) };
}

/** The error for a command that may have missed clients. */
export function unansweredText({ unanswered }: RemoteOutcome): string {
  return `TIMEOUT no reply from the gateway ${unanswered.join(', ')}; the outcome for its clients is unknown`;
}
