/** Building blocks for the schemas of the OpenAPI document. */
import { CLUSTER_LIMITS, CONFLICT_POLICIES, STORE_ENGINES, STORE_LIMITS } from '#libs/control/cluster';
import { TEXT_ENCODINGS } from '../batch/batch-entries.js';
import { REST_BOUNDS } from '../rest-options.js';

export type Schema = Readonly<Record<string, unknown>>;

export function choice(words: readonly string[], description: string): Schema {
  return { type: 'string', enum: [...words], description };
}

/** An object whose properties are all required, apart from those named in `optional`. */
export function object(
  description: string,
  properties: Record<string, Schema>,
  optional: readonly string[] = [],
): Schema {
  const required = Object.keys(properties).filter((name) => !optional.includes(name));
  return { type: 'object', description, properties, required, additionalProperties: false };
}

export const text = (description: string): Schema => ({ type: 'string', description });
export const flag = (description: string): Schema => ({ type: 'boolean', description });
export const decimal = (description: string): Schema => ({ type: 'number', description });
export const count = (description: string): Schema => ({ type: 'integer', minimum: 0, description });
export const nullable = (type: string, description: string): Schema => ({ type: [type, 'null'], description });
export const list = (items: Schema, description: string): Schema => ({ type: 'array', items, description });
export const schemaRef = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });
export const encoding = (description: string): Schema => ({
  type: 'string',
  enum: [...TEXT_ENCODINGS],
  default: 'utf8',
  description,
});

export const worstOf = (words: readonly string[]): Schema => {
  return choice([...new Set(words)], 'The worst over all storage nodes.');
};

export const batchBody = (entry: string): Schema =>
  object('A batch.', {
    entries: { ...list(schemaRef(entry), 'Executed one by one.'), minItems: 1, maxItems: REST_BOUNDS.maxBatchEntries },
  });

/** Any JSON value that a setting accepts. */
export const VALUE: Schema = { type: ['string', 'number', 'boolean', 'array', 'object', 'null'] };

export const TTL_LEFT = nullable(
  'integer',
  'Remaining time to live in milliseconds; null if the entry does not expire.',
);
export const KEY_FIELDS = { key: text('The key.'), key_encoding: encoding('How the key is written.') };

/** The store fields that control what is kept of entries, and where. */
export const KEPT_FIELDS = {
  timestamps: flag('Whether entries record the times of their creation and last change.'),
  replicas: {
    type: 'integer',
    minimum: 1,
    maximum: CLUSTER_LIMITS.maxOwners,
    description: 'Replicas of each entry, including the primary. It can be raised later, but not lowered.',
  },
  engine: choice(
    STORE_ENGINES,
    'tiered: values that do not fit in memory are stored on disk. Fixed when the store is created.',
  ),
  max_disk_bytes: count('For tiered stores, the disk limit for values on each storage node; 0 for no limit.'),
  conflicts: choice(CONFLICT_POLICIES, 'Which change wins if two nodes changed a key independently.'),
  replica_staleness_ms: {
    type: 'integer',
    minimum: 0,
    maximum: STORE_LIMITS.maxReplicaStalenessMs,
    description: 'The maximum lag of a replica that serves reads at ONE; 0 to read only from the primary.',
  },
  history_ms: count('How far back the history of entries reaches, in milliseconds; 0 for none.'),
  max_history_bytes: count('The size limit of the history on each storage node, including the current values.'),
};
