import { IntegerSetting } from './setting-types.js';

/** The thresholds of SLOWLOG and LATENCY. Each setting also has its Redis name. */
export class DiagnosticsConfig {
  @IntegerSetting({
    doc: 'Microseconds at the gateway from which a request enters the slow log; 0 for all requests, -1 for none.',
    min: -1,
    max: Number.MAX_SAFE_INTEGER,
    runtime: true,
  })
  slowlogLogSlowerThan = 10_000;

  @IntegerSetting({ doc: 'Maximum entries in the slow log.', min: 0, max: Number.MAX_SAFE_INTEGER, runtime: true })
  slowlogMaxLen = 128;

  @IntegerSetting({
    doc: 'Milliseconds from which a delay is recorded as a LATENCY event; 0 to disable.',
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    runtime: true,
  })
  latencyMonitorThreshold = 100;
}
