import { encodeNodeNotice, type EventFields, type EventNoticeName } from '#libs/control/cluster';
import type { Bus, Clock } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';

/** Publishes a cluster event that does not go through Raft. It is lost if the bus is disconnected. */
export type PublishEvent = <Name extends EventNoticeName>(name: Name, fields: EventFields<Name>) => void;

export function eventPublisher(bus: Bus, clock: Clock, subjects: Subjects): PublishEvent {
  return (name, fields) => {
    bus.publish(subjects.clusterEvent(name), encodeNodeNotice(name, clock.wallMs(), fields));
  };
}
