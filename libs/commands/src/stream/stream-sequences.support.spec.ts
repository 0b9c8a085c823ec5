/** Random sequences of stream commands, for comparisons with Redis. */
import fc from 'fast-check';
import { decoded, type Plain } from '../testing/decoded.js';
import { type Comparison, words, type Words } from '../testing/differential.support.spec.js';

const MAX_PART = '18446744073709551615';

/** Picks from `usual`, and rarely from `odd`. */
function mostly(usual: fc.Arbitrary<string>, ...odd: string[]): fc.Arbitrary<string> {
  return fc.oneof({ weight: 15, arbitrary: usual }, { weight: 1, arbitrary: fc.constantFrom(...odd) });
}

function optional(...parts: Parameters<typeof words>): fc.Arbitrary<Words> {
  return fc.oneof(fc.constant([]), words(...parts));
}

const key = mostly(fc.constantFrom('s', 's', 's', 't'), 'missing', 'text');
const group = mostly(fc.constantFrom('g', 'g', 'g', 'g\xff'), '', 'streams');
const consumer = mostly(fc.constantFrom('alice', 'bob'), '', '\xff', 'c'.repeat(300));
const number = fc.oneof(fc.nat(8), fc.nat(8), fc.nat(320)).map(String);
const count = mostly(number, '-1', 'x', '9223372036854775807');
const validId = fc.oneof(
  number,
  fc.tuple(number, fc.constantFrom('-0', '-0', '-1')).map((parts) => parts.join('')),
);
const wideIds = [`5-${MAX_PART}`, '9007199254740993-9007199254740991', `${MAX_PART}-${MAX_PART}`];
const id = mostly(validId, ...wideIds, '18446744073709551616', '-', '+', '1-', 'x', '007', '');
const ids = fc.array(id, { minLength: 1, maxLength: 4 });
const start = fc.oneof(
  fc.constant('-'),
  id,
  id.map((text) => `(${text}`),
);
const end = fc.oneof(
  fc.constant('+'),
  id,
  id.map((text) => `(${text}`),
);
const value = mostly(fc.constantFrom('v', '', '12'), 'w'.repeat(700), 'x'.repeat(5000));
const addedId = mostly(fc.oneof(fc.constantFrom('400-*', '0-*'), id), '1-*-*', '-*');
const trim = fc.oneof(words('MAXLEN', optional('='), count), words('MINID', optional('='), id));
/** The sequences run within moments, so an entry is idle for an hour only if XCLAIM has said so. */
const minIdle = mostly(fc.constantFrom('0', '0', '3600000'), '-5', 'x');
const claimOption = fc.oneof(
  words(fc.constantFrom('FORCE', 'JUSTID')),
  words('IDLE', mostly(fc.constant('7200000'), '-1', 'x')),
  words('TIME', mostly(fc.constant('1000'), '-1', '99999999999999', 'x')),
  words('RETRYCOUNT', mostly(number, '-1', 'x', '9007199254740993')),
  words('LASTID', id),
);
const claimOptions = fc.array(claimOption, { maxLength: 3 }).map((options) => options.flat());
const readGroup = words('XREADGROUP', 'GROUP', group, consumer, optional('COUNT', count), optional('NOACK'), 'STREAMS');
const groupPosition = mostly(fc.oneof(fc.constant('>'), fc.constant('>'), validId), '$', 'x');
const groupStart = fc.oneof(fc.constant('$'), id);

/** Requests that are rejected, or that are unusual. */
const ODD_REQUESTS = [
  'XADD s 500 f v g',
  'XADD s NOMKSTREAM MAXLEN 1',
  'XADD s 0-0 f v',
  'XADD s LIMIT 1 500 f v',
  'XADD s MAXLEN 1 MINID 1 500 f v',
  'XTRIM s MAXLEN 1 LIMIT 1',
  'XTRIM s MAXLEN ~ 1 LIMIT -1',
  'XTRIM s LIMIT 0',
  'XTRIM s MAXLEN ~',
  'XTRIM s MAXLEN 1 x',
  'XTRIM t MAXLEN ~ 0',
  'XRANGE s - + COUNT',
  'XRANGE s - + LIMIT 1',
  'XSETID t 500 ENTRIESADDED',
  'XSETID t 500 ENTRIESADDED -1',
  'XSETID t 500 x 1',
  'XREAD COUNT 1 STREAMS',
  'XREAD BLOCK x STREAMS s 0',
  'XREAD BLOCK -1 STREAMS s 0',
  'XREAD NOACK STREAMS s 0',
  'XREAD GROUP g c STREAMS s 0',
  'XREADGROUP COUNT 1 NOACK STREAMS s >',
  'XREADGROUP COUNT 1 GROUP g streams STREAMS s >',
  'XPENDING s g - +',
  'XPENDING s g IDLE 1 -',
  'XCLAIM s g bob 0 1 IDLE',
  'XCLAIM s g bob 0 1 1 FORCE',
  'XAUTOCLAIM s g bob 0 0 COUNT',
  'XGROUP CREATE s h 0 x',
  'XGROUP SETID s g 0 MKSTREAM',
  'XINFO STREAM s x',
  'XINFO STREAM s FULL COUNT',
].map((line) => line.split(' '));

const COMMANDS = [
  fc.constantFrom(...ODD_REQUESTS),
  words('XADD', key, optional('NOMKSTREAM'), addedId, 'f', value, optional('', value)),
  words('XADD', key, trim, addedId, 'f', value),
  words('XLEN', key),
  words('XRANGE', key, start, end, optional('COUNT', count)),
  words('XREVRANGE', key, end, start, optional('COUNT', count)),
  words('XDEL', key, ids),
  words('XTRIM', key, trim),
  words('XSETID', key, id, optional('ENTRIESADDED', number), optional('MAXDELETEDID', id)),
  words('XREAD', optional('COUNT', count), 'STREAMS', key, key, mostly(validId, '$', '>', 'x'), validId),
  words(readGroup, key, groupPosition),
  words(readGroup, key, groupPosition),
  words(readGroup, key, key, groupPosition, groupPosition),
  words('XACK', key, group, ids),
  words('XPENDING', key, group),
  words('XPENDING', key, group, optional('IDLE', minIdle), start, end, count, optional(consumer)),
  words('XCLAIM', key, group, consumer, minIdle, ids, claimOptions),
  words('XAUTOCLAIM', key, group, consumer, minIdle, start, optional('COUNT', count), optional('JUSTID')),
  words('XGROUP', 'CREATE', key, group, groupStart, optional('MKSTREAM'), optional('ENTRIESREAD', '0')),
  words('XGROUP', 'SETID', key, group, groupStart, optional('ENTRIESREAD', fc.constantFrom('0', '-1', '-2'))),
  words('XGROUP', mostly(fc.constant('CREATECONSUMER'), 'DELCONSUMER'), key, group, consumer),
  fc.oneof(words('XGROUP', 'DELCONSUMER', key, group, consumer), words('XGROUP', 'DESTROY', key, group)),
  words('XINFO', 'STREAM', key, optional('FULL', optional('COUNT', count))),
  words('XINFO', 'GROUPS', key),
  words('XINFO', 'CONSUMERS', key, group),
];

/** Fills a stream to a packed size or a tree size, and delivers some of its entries. */
function filled(name: string, sizes: readonly number[]): fc.Arbitrary<Words[]> {
  return fc
    .tuple(fc.constantFrom(...sizes), number)
    .map(([size, delivered]) => [
      ['XGROUP', 'CREATE', name, 'g', '0', 'MKSTREAM'],
      ...Array.from({ length: size }, (_, i) => ['XADD', name, `${i + 1}-0`, 'n', `${i}`]),
      ['XREADGROUP', 'GROUP', 'g', 'alice', 'COUNT', delivered, 'STREAMS', name, '>'],
    ]);
}

/** Fields that depend on the clock or on Redis's own data structure. */
const VARYING_FIELDS = /^(radix-tree-.*|idle|inactive)$/;

/** Returns, from one map of an XINFO reply, the part to compare. Undefined leaves the map out of its list. */
export type InfoFilter = (fields: Record<string, unknown>) => Record<string, unknown> | undefined;

/** Removes times from a reply, and filters the maps of XINFO. */
export function comparableReply([name, subcommand]: Words, reply: string, filter: InfoFilter): unknown {
  if (name === 'XPENDING') return reply.replace(/:\d+\r\n(:\d+\r\n)/g, '$1');
  if (name !== 'XINFO' || reply.startsWith('-')) return reply;
  // Integers beyond 53 bits are compared as text.
  const value = decoded(reply.replace(/:1\d{12}\r\n/g, ':1\r\n').replace(/:(\d{16,}\r\n)/g, '+$1')) as Plain[];
  return [reply[0], filteredMaps(subcommand === 'STREAM' ? [value] : value, filter)];
}

function filteredMaps(maps: Plain[], filter: InfoFilter): unknown[] {
  return (maps as Plain[][]).flatMap((map) => {
    const flat = Array.isArray(map[0]) ? (map as Plain[][]).flat() : map;
    const fields: Record<string, unknown> = {};
    for (let i = 0; i < flat.length; i += 2) {
      const [name, field] = [flat[i] as string, flat[i + 1]];
      const isNested = (name === 'groups' || name === 'consumers') && Array.isArray(field);
      fields[name] = isNested ? filteredMaps(field, filter) : VARYING_FIELDS.test(name) || field;
    }
    return filter(fields) ?? [];
  });
}

export function withoutFields(fields: Record<string, unknown>, names: RegExp): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.test(name)));
}

export const STREAM_SEQUENCES: Comparison = {
  command: fc.oneof(...COMMANDS),
  setUp: fc
    .tuple(filled('s', [0, 6, 6, 40, 125, 300]), filled('t', [0, 5]))
    .map((parts) => [['SET', 'text', 'v'], ...parts.flat()]),
  readBack: ['s', 't', 'missing'].flatMap((name) => [
    ['TYPE', name],
    ['XINFO', 'STREAM', name, 'FULL', 'COUNT', '0'],
  ]),
};
