/** The optional part of a key's metadata: the changes that the caller may make, and the settings of a filter or sketch. */
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { Words } from '../access/route-commands.js';
import { EDIT_COMMANDS } from '../collections/collection-edits.js';
import { type SeriesDetails, seriesDetails } from './series-details.js';

/** The commands behind the routes that change one key. */
export const WRITE_COMMANDS = [
  'SET',
  'DEL',
  'PEXPIRE',
  'PERSIST',
  'JSON.SET',
  'JSON.MERGE',
  'JSON.DEL',
  ...EDIT_COMMANDS,
];

const SKETCH_INFO_COMMANDS = new Map([
  ['MBbloomCF', 'CF.INFO'],
  ['CMSk-TYPE', 'CMS.INFO'],
  ['TopK-TYPE', 'TOPK.INFO'],
  ['TDIS-TYPE', 'TDIGEST.INFO'],
]);

interface BloomSettings {
  readonly capacity: number;
  readonly items: number;
  readonly filters: number;
  readonly expansion: number | null;
  readonly error_rate: number | null;
}

export interface KeyDetails {
  readonly allowed_writes: readonly string[];
  readonly series?: SeriesDetails;
  readonly bloom?: BloomSettings;
  readonly sketch?: Readonly<Record<string, number>>;
}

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
