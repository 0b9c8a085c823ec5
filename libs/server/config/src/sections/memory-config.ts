import { NEW_STORE_DEFAULTS, POLICY_CHOICES, STORE_LIMITS } from '#libs/control/cluster';
import { BooleanSetting, BytesSetting, ChoiceSetting, IntegerSetting, SectionOf } from '../schema/setting-types.js';

/** The memory pressure thresholds of a store or a node, as percentages of its limit. */
export class PressureConfig {
  @IntegerSetting({
    doc: 'Usage at which the space of removed entries is reclaimed eagerly.',
    min: 10,
    max: 98,
    runtime: true,
  })
  cleanPercent = 85;

  @IntegerSetting({
    doc: 'Usage at which background eviction starts.',
    min: 11,
    max: 99,
    runtime: true,
  })
  evictPercent = 90;

  @IntegerSetting({
    doc: 'Usage at which a write must evict before it is accepted.',
    min: 12,
    max: 100,
    runtime: true,
  })
  backPressurePercent = 95;
}

export class MemoryConfig {
  @BytesSetting({
    doc: 'Memory limit of all stores on one storage node; 0 for 60 % of the machine’s or container’s memory.',
    env: ['HC_NODE_MEMORY_LIMIT'],
    flag: 'node-memory-limit',
    runtime: true,
    min: 0,
    max: STORE_LIMITS.maxMemoryBytes,
  })
  nodeLimit = 0;

  @BytesSetting({
    doc: 'Default memory limit of a store on each storage node; 0 for only the node’s limit.',
    env: ['HC_MEMORY_LIMIT'],
    flag: 'memory-limit',
    min: 0,
    max: STORE_LIMITS.maxMemoryBytes,
  })
  defaultLimit = 0;

  @BooleanSetting({
    doc: 'Whether a store that is running out of memory compresses its oldest values before it evicts or refuses anything.',
    env: ['HC_MEMORY_COMPRESSION'],
    flag: 'memory-compression',
  })
  compression = true;

  @ChoiceSetting({
    doc: 'Eviction policy of new stores that name neither a policy nor a type. With `noeviction`, a full store refuses writes.',
    env: ['HC_POLICY'],
    flag: 'policy',
    choices: POLICY_CHOICES.filter((name) => name !== 'session'),
  })
  defaultPolicy = NEW_STORE_DEFAULTS.policy;

  @SectionOf(PressureConfig, 'Memory pressure thresholds, in percent of a store’s limit and in ascending order')
  pressure = new PressureConfig();
}
