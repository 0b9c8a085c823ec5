/** The options IDMP and IDMPAUTO of XADD, which name the producer and the message. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { argumentBytes, argumentIs, argumentText, type Request } from '../arguments/request.js';
import { NO_DIGESTS, type StorageContext } from '../context/storage-context.js';
import { oneOf } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';
import { MAX_NAME_BYTES, type Message } from './stream-layout.js';

export const PRODUCER_ARGUMENT: ArgumentDoc = oneOf(
  'idmp',
  [
    { name: 'pid', type: 'string', token: 'IDMPAUTO' },
    {
      name: 'idmp',
      type: 'block',
      token: 'IDMP',
      arguments: [
        { name: 'pid', type: 'string' },
        { name: 'iid', type: 'string' },
      ],
    },
  ],
  { optional: true, since: '8.6.0' },
);

export const PRODUCER_DIFFERENCE =
  `A producer ID or idempotent ID has at most ${MAX_NAME_BYTES} bytes. IDMPAUTO compares 64-bit hashes of the contents, ` +
  'so it does not recognize a message that Redis had received before the snapshot of a migration.';

export const NAME_TOO_LONG = `ERR the producer ID or idempotent ID exceeds ${MAX_NAME_BYTES} bytes`;

export interface ProducerOption {
  readonly producerIndex: number;
  /** Whether the message's name follows from its contents. Otherwise it is the argument after the producer. */
  readonly isAutomatic: boolean;
}

export type MessageName = Omit<Message, 'id'>;

/** Returns the option at `index` if it is there with its values. */
export function producerOptionAt(request: Request, index: number): ProducerOption | undefined {
  const isAutomatic = index + 1 < request.count && argumentIs(request, index, 'idmpauto');
  const isNamed = index + 2 < request.count && argumentIs(request, index, 'idmp');
  return isAutomatic || isNamed ? { producerIndex: index + 1, isAutomatic } : undefined;
}

/** Returns the error for invalid values of the option, if any. */
export function producerOptionError(
  { lengths }: Request,
  { producerIndex, isAutomatic }: ProducerOption,
): string | undefined {
  const nameLength = isAutomatic ? 1 : lengths[producerIndex + 1];
  if (lengths[producerIndex] === 0) {
    return `ERR syntax error, ${isAutomatic ? 'IDMPAUTO' : 'IDMP'} requires a non-empty producer ID`;
  }
  if (nameLength === 0) return 'ERR syntax error, IDMP requires a non-empty idempotent ID';
  if (Math.max(lengths[producerIndex], nameLength) <= MAX_NAME_BYTES) return undefined;
  return NAME_TOO_LONG;
}

/** Returns the names of the request's message, or an error text. Its fields and values start at `firstField`. */
export function messageNameOf(
  context: StorageContext,
  { producerIndex, isAutomatic }: ProducerOption,
  firstField: number,
): MessageName | string {
  const { request, digests } = context;
  const producer = argumentText(request, producerIndex);
  if (!isAutomatic) return { producer, name: argumentText(request, producerIndex + 1) };
  if (digests === undefined) return NO_DIGESTS;
  const contents = Array.from({ length: request.count - firstField }, (_, i) => argumentBytes(request, firstField + i));
  return { producer, name: automaticMessageName(digests, contents) };
}

/** Returns the name that IDMPAUTO gives to a message with these fields and values. */
export function automaticMessageName(
  digests: NonNullable<StorageContext['digests']>,
  contents: readonly Uint8Array[],
): string {
  const pairs: string[] = [];
  for (let i = 1; i < contents.length; i += 2) pairs.push(digests.xxh3(contents[i - 1]) + digests.xxh3(contents[i]));
  // The order of the fields does not matter. The result is stored, so this calculation must not change.
  return digests.xxh3(latin1Bytes(pairs.toSorted().join('')));
}
