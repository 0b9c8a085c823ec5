import { create, type DescMessage, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { FORMAT_VERSION } from '../versions.js';

export function encodeMessage<Schema extends DescMessage>(
  schema: Schema,
  fields: MessageInitShape<Schema>,
): Uint8Array {
  return toBinary(schema, create(schema, fields));
}

/** For a message that has the field `format_version`. */
export function encodeVersioned<Schema extends DescMessage>(
  schema: Schema,
  fields: MessageInitShape<Schema>,
): Uint8Array {
  return encodeMessage(schema, { ...fields, formatVersion: FORMAT_VERSION });
}
