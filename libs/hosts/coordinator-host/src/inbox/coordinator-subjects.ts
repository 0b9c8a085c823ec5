import type { Bus, BusSubscription } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { ControlInbox } from './control-inbox.js';

/** The names of the subjects that take no parameter, such as a node id. */
type FixedSubject = { [Name in keyof Subjects]: Subjects[Name] extends string ? Name : never }[keyof Subjects];

/** Binds one inbound subject to its handler in the coordinator's inbox. */
export interface CoordinatorSubject {
  /** The subject's name in {@link Subjects}. */
  readonly name: FixedSubject;
  /** The sender of a request waits for a reply. The sender of an event does not. */
  readonly kind: 'event' | 'request';
  /**
   * Handles one message. For a request it calls `reply` at most once, possibly later. It may never call it: another
   * coordinator then replies, or the sender retries.
   */
  handle(inbox: ControlInbox, payload: Uint8Array, reply: (bytes: Uint8Array) => void): void;
}

/**
 * The control subjects that a coordinator's inbox serves. The Nest controller and {@link subscribeCoordinator} both
 * bind this table.
 */
export const COORDINATOR_SUBJECTS: readonly CoordinatorSubject[] = [
  { name: 'heartbeat', kind: 'event', handle: (inbox, payload) => inbox.onHeartbeat(payload) },
  { name: 'busy', kind: 'event', handle: (inbox, payload) => inbox.onBusyReport(payload) },
  { name: 'logReports', kind: 'event', handle: (inbox, payload) => inbox.onLogReports(payload) },
  { name: 'leave', kind: 'event', handle: (inbox, payload) => inbox.onLeave(payload) },
  {
    name: 'tableRequest',
    kind: 'request',
    handle: (inbox, payload, reply) => {
      const table = inbox.onTableRequest(payload);
      if (table !== undefined) reply(table);
    },
  },
  { name: 'events', kind: 'request', handle: (inbox, payload, reply) => inbox.onEventsRequest(payload, reply) },
  { name: 'moveFinished', kind: 'request', handle: (inbox, payload, reply) => inbox.onMoveFinished(payload, reply) },
  { name: 'epochReports', kind: 'request', handle: (inbox, payload, reply) => inbox.onEpochReports(payload, reply) },
  { name: 'change', kind: 'request', handle: (inbox, payload, reply) => inbox.onChange(payload, reply) },
  { name: 'recovery', kind: 'request', handle: (inbox, payload, reply) => inbox.onRecovery(payload, reply) },
];

/** Subscribes the inbox to every subject of {@link COORDINATOR_SUBJECTS}, directly on the bus port. */
export function subscribeCoordinator(bus: Bus, subjects: Subjects, inbox: ControlInbox): BusSubscription[] {
  return COORDINATOR_SUBJECTS.map(({ name, handle }) =>
    bus.subscribe(subjects[name], ({ payload, replyTo }) =>
      handle(inbox, payload, (bytes) => {
        if (replyTo !== undefined) bus.publish(replyTo, bytes);
      }),
    ),
  );
}
