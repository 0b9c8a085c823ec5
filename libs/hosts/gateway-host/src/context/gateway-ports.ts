import type { Bus, Clock, Logger, Rng, Telemetry, Timers } from '#libs/foundation/ports';
import type { SettingsSource } from './settings-source.js';

export interface GatewayPorts {
  readonly control: Bus;
  readonly data: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly telemetry: Telemetry;
  /** The configuration, as CONFIG GET and CONFIG SET see it; without it only Redis's names answer. */
  readonly settings?: SettingsSource;
}
