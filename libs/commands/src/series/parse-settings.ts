/** Parses the options of the commands that create or alter a series. As in Redis, unknown words are skipped. */
import { refuse } from '../module-types/refusing-command.js';
import {
  encodeLabels,
  isChunkSize,
  type Labels,
  MAX_LABELS_BYTES,
  POLICIES,
  type Policy,
  type Settings,
} from './definition.js';
import { refuseTsdb } from './series-type.js';
import type { WordReader } from './word-reader.js';

/** Clients send options after the labels too. In the place of a label's name, only these spellings are options. */
const OPTIONS = /^(RETENTION|ENCODING|CHUNK_SIZE|DUPLICATE_POLICY|ON_DUPLICATE|IGNORE|TIMESTAMP)$/;
const BAD_CHUNK_SIZE = 'CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]';

export interface SeriesOptions {
  readonly settings: Partial<Settings>;
  labels?: Labels;
  onDuplicate?: Policy;
  /** The index of TIMESTAMP's argument. */
  timeIndex?: number;
}

export function parseOptions(words: WordReader): SeriesOptions {
  const options: SeriesOptions = { settings: {} };
  while (words.hasMore) parseOption(words.keyword(), words, options);
  return options;
}

function parseOption(keyword: string, words: WordReader, options: SeriesOptions): void {
  const { settings } = options;
  switch (keyword) {
    case 'retention':
      settings.retentionMs = words.integer("Couldn't parse RETENTION");
      if (settings.retentionMs < 0) refuse("TSDB: Couldn't parse RETENTION");
      return;
    case 'chunk_size':
      settings.chunkSize = words.integer("Couldn't parse CHUNK_SIZE");
      if (!isChunkSize(settings.chunkSize)) refuseTsdb(BAD_CHUNK_SIZE);
      return;
    case 'encoding':
    case 'uncompressed': {
      const encoding = keyword === 'encoding' ? words.keyword() : keyword;
      if (encoding !== 'compressed' && encoding !== 'uncompressed') refuseTsdb('unknown ENCODING parameter');
      return void (settings.isUncompressed = encoding === 'uncompressed');
    }
    case 'duplicate_policy':
      return void (settings.policy = parsePolicy(words));
    case 'on_duplicate':
      return void (options.onDuplicate = parsePolicy(words));
    case 'ignore':
      settings.ignoredMs = words.integer("Couldn't parse IGNORE");
      settings.ignoredChange = words.double("Couldn't parse IGNORE");
      if (settings.ignoredMs < 0 || settings.ignoredChange < 0) refuseTsdb('IGNORE arguments cannot be negative');
      return;
    case 'timestamp':
      if (!words.hasMore) refuseTsdb('invalid timestamp');
      return void (options.timeIndex = words.index++);
    case 'labels':
      return void (options.labels = parseLabels(words));
    default:
  }
}

function parsePolicy(words: WordReader): Policy {
  if (!words.hasMore) refuseTsdb("Couldn't parse DUPLICATE_POLICY");
  const name = words.keyword();
  return POLICIES.find((policy) => policy === name) ?? refuseTsdb('Unknown DUPLICATE_POLICY');
}

/** A filter could not name a value with a comma or a parenthesis. */
function parseLabels(words: WordReader): Labels {
  const labels = new Map<string, string>();
  while (words.hasMore && !OPTIONS.test(words.peek())) {
    const [name, value] = [words.text(), words.text()];
    if (name === '' || value === '' || /[(),]/.test(value)) refuseTsdb("Couldn't parse LABELS");
    labels.set(name, value);
  }
  if (encodeLabels(labels).length > MAX_LABELS_BYTES) refuseTsdb(`labels have at most ${MAX_LABELS_BYTES} bytes`);
  return labels;
}
