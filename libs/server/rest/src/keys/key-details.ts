/** The optional part of a key's metadata: the changes that the caller may make, and the settings of a filter or sketch. */
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { Words } from '../access/route-commands.js';
import { EDIT_COMMANDS } from '../collections/collection-edits.js';
import { SeriesDetails, seriesDetails } from './series-details.js';
import {
  allOptional,
  choice,
  count,
  decimal,
  dictionary,
  integer,
  list,
  nullable,
  object,
  type Static,
} from '../http/schema.js';

/** The commands behind the routes that change one key. */
const WRITE_COMMANDS = ['SET', 'DEL', 'PEXPIRE', 'PERSIST', 'JSON.SET', 'JSON.MERGE', 'JSON.DEL', ...EDIT_COMMANDS];

const SKETCH_INFO_COMMANDS = new Map([
  ['MBbloomCF', 'CF.INFO'],
  ['CMSk-TYPE', 'CMS.INFO'],
  ['TopK-TYPE', 'TOPK.INFO'],
  ['TDIS-TYPE', 'TDIGEST.INFO'],
]);

const BloomSettings = object('The settings of a Bloom filter, if the caller may run BF.INFO.', {
  capacity: count('The items that its sub-filters can hold.'),
  items: count('The items that were added.'),
  filters: count('Its sub-filters.'),
  expansion: nullable(integer('The growth from one sub-filter to the next; null if it does not grow.')),
  error_rate: nullable(decimal('The rate of false positives; null without the right to BF.DEBUG.')),
});
type BloomSettings = Static<typeof BloomSettings>;

export const KeyDetails = object(
  'The details of a key.',
  allOptional({
    series: SeriesDetails,
    allowed_writes: list(choice(WRITE_COMMANDS, 'A command.'), 'The changes that the caller may make to this key.'),
    bloom: BloomSettings,
    sketch: dictionary(
      decimal(),
      'The reply of CF.INFO, CMS.INFO, TOPK.INFO or TDIGEST.INFO, if the caller may run it.',
    ),
  }),
);
type KeyDetails = Static<typeof KeyDetails>;

interface Commands {
  allows(words: Words): boolean;
  run(words: Words): Promise<RespValue>;
}

export async function keyDetails(key: Uint8Array, type: string, commands: Commands): Promise<KeyDetails> {
  const showsBloom = type === 'MBbloom--' && commands.allows(['BF.INFO', key]);
  const sketchInfo = SKETCH_INFO_COMMANDS.get(type);
  const showsSketch = sketchInfo !== undefined && commands.allows([sketchInfo, key]);
  const showsSeries = type === 'TSDB-TYPE' && ['TS.INFO', 'TS.RANGE'].every((name) => commands.allows([name, key]));
  return {
    ...(showsSeries && { series: await seriesDetails(key, commands.run) }),
    allowed_writes: WRITE_COMMANDS.filter((name) => commands.allows([name, key])),
    ...(showsBloom && { bloom: await bloomSettings(key, commands) }),
    ...(showsSketch && { sketch: numbersOf(await commands.run([sketchInfo, key])) }),
  };
}

function numbersOf(map: RespValue): Record<string, number> {
  return Object.fromEntries((map as [string, RespValue][]).map(([name, value]) => [name, Number(value)]));
}

async function bloomSettings(key: Uint8Array, { allows, run }: Commands): Promise<BloomSettings> {
  const info = new Map((await run(['BF.INFO', key])) as [string, RespValue][]);
  const expansion = Number(info.get('Expansion rate')) || null;
  const layers = allows(['BF.DEBUG', key]) ? ((await run(['BF.DEBUG', key])) as Uint8Array[]) : undefined;
  // The first sub-filter of a filter that can grow has half of the error rate.
  const factor = expansion === null ? 1 : 2;
  return {
    capacity: Number(info.get('Capacity')),
    items: Number(info.get('Number of items inserted')),
    filters: Number(info.get('Number of filters')),
    expansion,
    error_rate: layers === undefined ? null : factor * Number(utf8Text(layers[1]).split('ratio:')[1]),
  };
}
