/** Logs the damage, repairs and losses of histories, and keeps them for the node's events. Many partitions make one incident. */
import { isoText, LOSS_CAUSES, type LossCause } from '#libs/data/history';
import type { Logger } from '#libs/foundation/ports';
import type { HistoryIncident } from '../../node/asked-operation.js';
import type { NodeStores } from '../../node/node-stores.js';
import type { ShardPlace } from './store-history.js';

/** The most incidents that wait for the node to connect. */
const MAX_UNPUBLISHED = 64;
const MAX_NAMED_PARTITIONS = 8;

export class HistoryIncidents {
  private readonly open = new Map<string, HistoryIncident & { partitions: number[]; untilMs: number }>();
  private unpublished: HistoryIncident[] = [];

  constructor(
    private readonly stores: NodeStores,
    private readonly logger: Logger,
  ) {}

  add(name: HistoryIncident['name'], place: ShardPlace, cause: LossCause, untilMs = 0): void {
    const store = this.stores.byId.get(place.store.storeId)?.definition.name;
    if (store === undefined) return;
    const id = `${name} ${cause} ${store}`;
    const incident = this.open.get(id) ?? { name, store, cause, partitions: [] as number[], untilMs };
    this.open.set(id, incident);
    incident.partitions.push(place.partition);
    incident.untilMs = Math.max(incident.untilMs, untilMs);
  }

  /** Call this about once a second. */
  log(): void {
    for (const incident of this.open.values()) {
      const { name, cause, partitions } = incident;
      const level = name === 'HistoryRepaired' ? 'INFO' : cause === 'damaged' ? 'ERROR' : 'WARN';
      this.logger.log(level, 'STORAGE_ENGINE', textOf(incident), {
        details: { event: name, cause, count: partitions.length },
      });
      if (this.unpublished.length < MAX_UNPUBLISHED) this.unpublished.push(incident);
    }
    this.open.clear();
  }

  take(): readonly HistoryIncident[] {
    return this.unpublished.splice(0);
  }
}

function textOf({ name, store, cause, partitions, untilMs }: HistoryIncident): string {
  const { length } = partitions;
  const where =
    length > MAX_NAMED_PARTITIONS
      ? `${length} partitions`
      : `partition${length > 1 ? 's' : ''} ${partitions.join(', ')}`;
  const subject = `the history of store '${store}' in ${where}`;
  switch (name) {
    case 'HistoryDamaged':
      return `${subject} is ${cause === 'missing' ? 'missing' : 'damaged'} on this node`;
    case 'HistoryRepaired':
      return `${subject} was repaired from another owner`;
    case 'HistoryLost':
      return `${subject} has lost the versions before ${isoText(untilMs)} on this node: ${LOSS_CAUSES[cause].text}`;
  }
}
