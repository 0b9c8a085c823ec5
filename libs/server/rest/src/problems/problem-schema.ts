import { between, flag, integer, list, model, optional, type Static, text } from '../http/schema.js';

const FieldFault = model('FieldFault', 'A field that is not valid.', {
  field: text('Its path.'),
  value: text('The rejected value, truncated.'),
  allowed: optional(text('The allowed values.')),
  reason: optional(text('Why the value is invalid. Replaces `allowed` if the allowed values cannot be listed.')),
});
export type FieldFault = Static<typeof FieldFault>;

export const Problem = model('Problem', 'A failure (RFC 9457).', {
  type: text('A URI that identifies the kind of failure. It is not meant to be fetched.'),
  title: text('The kind of failure, human-readable.'),
  status: between(400, 599, integer('The HTTP status.')),
  detail: text('The details of this failure.'),
  code: text('The kind of failure, machine-readable.'),
  retriable: flag('True if nothing was executed, so the request can be retried.'),
  errors: optional(list(FieldFault, 'Fields that are not valid.')),
  correlation_id: optional(text('Identifies the request in the logs.')),
});
export type Problem = Static<typeof Problem>;
