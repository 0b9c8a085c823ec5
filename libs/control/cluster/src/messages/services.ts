/** What a coordinator offers to its service: its view of the members, and the cluster's events. */
import type { TableNode } from '../table/cluster-table.js';
import type { AnyEventNotice, EventNotice, EventNoticeName } from './event-notice.js';
import type { Heartbeat } from './heartbeat.js';

export interface Member {
  readonly node: TableNode;
  /** The member's last heartbeat; undefined if none has arrived since this process started. */
  readonly heartbeat: Heartbeat | undefined;
  /** Milliseconds since that heartbeat; 0 if there is none. */
  readonly silentMs: number;
  /** The suspicion level (phi) of the accrual failure detector; 0 for a member that is not monitored. */
  readonly phi: number;
}

/** An event bus's cumulative counters. */
export interface EventBusCounters {
  readonly published: ReadonlyMap<EventNoticeName, number>;
  readonly received: ReadonlyMap<EventNoticeName, number>;
  /** Events that the message bus did not accept. */
  readonly dropped: number;
  /** Events whose name this release does not know. */
  readonly unknown: number;
  /** Messages that are not valid events. */
  readonly malformed: number;
  /** Handlers that threw. */
  readonly failed: number;
}

/** Publishes and subscribes to typed cluster events. Delivery is at most once, as on the message bus. */
export interface EventBus {
  /** Publishes a notice. Pass `encoded` if the notice is already encoded. */
  publish(notice: AnyEventNotice, encoded?: Uint8Array): void;
  /** Returns a function that ends the subscription. */
  subscribe<Name extends EventNoticeName>(name: Name, handler: (notice: EventNotice<Name>) => void): () => void;
  subscribeAll(handler: (notice: AnyEventNotice) => void): () => void;
  readonly counters: EventBusCounters;
}
