/** RESTORE: creates a key from a payload of DUMP. The whole payload is checked before anything changes. */
import { errorText } from '#libs/foundation/kernel';
import { decodePayload, RdbError, type RdbValue } from '#libs/protocol/rdb';
import { expiryArgument, integerArgument, INVALID_EXPIRY } from '../arguments/number-arguments.js';
import { argumentBytes, argumentIs, type Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import { ABSENT, NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { MODULE_FORMATS } from '../module-types/registry.js';
import { usesOfPayload } from '../series/serialize.js';
import { MAX_NAME_BYTES } from '../stream/stream-layout.js';
import { KEY, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { hasOnlyExpiredFields, importValue } from './import-value.js';
import { MAX_ELEMENTS, maxDecodedBytes, SIZE_DIFFERENCE } from './payload-limits.js';

export const restore = defineStorageCommand({
  id: 881,
  name: 'restore',
  arity: -4,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['OW', 'update']],
  uses: (request) => (request.count > 3 ? usesOfPayload(argumentBytes(request, 3)) : []),
  notifications: { stored: 'restore' },
  categories: ['dangerous'],
  group: 'generic',
  since: '2.6.0',
  summary: 'Creates a key from a payload that DUMP returned on HyperCache, Redis 6 to 8 or Valkey.',
  differences:
    'The arrays of Redis 8.8, its filters and sketches, and the module types that HyperCache lacks are refused. A payload is always checked in full. IDLETIME and FREQ ' +
    'are validated and have no effect. ' +
    'The payload must fit `limits.max_value_bytes`. ' +
    SIZE_DIFFERENCE,
  complexity: 'O(N log N) where N is the size of the value.',
  arguments: [
    KEY,
    { name: 'ttl', type: 'integer' },
    { name: 'serialized-value', type: 'string' },
    word('REPLACE', { since: '3.0.0', optional: true }),
    word('ABSTTL', { since: '5.0.0', optional: true }),
    { name: 'seconds', type: 'integer', token: 'IDLETIME', since: '5.0.0', optional: true },
    { name: 'frequency', type: 'integer', token: 'FREQ', since: '5.0.0', optional: true },
  ],
  execute,
});

const MAX_FREQUENCY = 255;

interface RestoreOptions {
  replaces: boolean;
  isAbsolute: boolean;
}

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request, nowMs } = context;
  const options = parseOptions(request);
  if (typeof options === 'string') return failWith(context, options);
  if (!options.replaces && exists(context)) return failWith(context, 'BUSYKEY Target key name already exists.');
  const expiresAtMs = parseExpiry(context, options.isAbsolute);
  if (typeof expiresAtMs === 'string') return failWith(context, expiresAtMs);
  const value = decode(context);
  if (typeof value === 'string') return failWith(context, value);
  const isExpired = (expiresAtMs !== NO_EXPIRY && expiresAtMs <= nowMs) || hasOnlyExpiredFields(context, value);
  if (isExpired) keyspace.delete(1);
  if (isExpired || importValue(context, value, expiresAtMs)) reply.ok();
  return 'done';
}

function exists({ keyspace }: StorageContext): boolean {
  return keyspace.lookupForWrite(1) !== ABSENT;
}

function parseOptions(request: Request): RestoreOptions | string {
  const options: RestoreOptions = { replaces: false, isAbsolute: false };
  let usage: 'idletime' | 'freq' | undefined;
  for (let i = 4; i < request.count; i++) {
    if (argumentIs(request, i, 'replace')) options.replaces = true;
    else if (argumentIs(request, i, 'absttl')) options.isAbsolute = true;
    else {
      // IDLETIME and FREQ exclude each other.
      usage ??= argumentIs(request, i, 'freq') ? 'freq' : 'idletime';
      if (!argumentIs(request, i, usage) || ++i === request.count) return errorText('SYNTAX');
      const amount = integerArgument(request, i);
      if (amount === undefined) return errorText('NOT_AN_INTEGER');
      if (usage === 'idletime' && amount < 0) return 'ERR Invalid IDLETIME value, must be >= 0';
      if (usage === 'freq' && (amount < 0 || amount > MAX_FREQUENCY)) {
        return `ERR Invalid FREQ value, must be >= 0 and <= ${MAX_FREQUENCY}`;
      }
    }
  }
  return options;
}

/** Returns a time, NO_EXPIRY or the text of an error. */
function parseExpiry({ request, nowMs, aheadMs }: StorageContext, isAbsolute: boolean): number | string {
  const ttl = integerArgument(request, 2);
  if (ttl === undefined) return errorText('NOT_AN_INTEGER');
  if (ttl < 0) return 'ERR Invalid TTL value, must be >= 0';
  if (ttl === 0) return NO_EXPIRY;
  const timeMs = expiryArgument(request, 2, 1, isAbsolute ? aheadMs : nowMs, true);
  return timeMs === INVALID_EXPIRY ? "ERR invalid expire time in 'restore' command" : timeMs;
}

/** Returns the value or the text of an error. */
function decode(context: StorageContext): RdbValue | string {
  const { buffer, offsets, lengths } = context.request;
  try {
    return decodePayload(buffer.subarray(offsets[3], offsets[3] + lengths[3]), {
      maxStringBytes: context.limits.maxValueBytes,
      maxNameBytes: MAX_NAME_BYTES,
      maxElements: MAX_ELEMENTS,
      maxBytes: maxDecodedBytes(context),
      modules: MODULE_FORMATS,
      hashSeed: context.keyspace.randomBelow(2 ** 30),
    });
  } catch (error) {
    if (!(error instanceof RdbError)) throw error;
    if (error.fault === 'footer') return 'ERR DUMP payload version or checksum are wrong';
    if (error.fault === 'limit') return `ERR ${error.message}`;
    return error.fault === 'corrupt' ? 'ERR Bad data format' : `ERR Bad data format: ${error.message}`;
  }
}
