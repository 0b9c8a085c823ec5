/** The commands that create a series and change its options. */
import { writeEdit } from '../json/document/edit-log.js';
import type { RefusingRow } from '../module-types/refusing-command.js';
import { KEY } from '../table/argument-docs.js';
import { beginChange, discardExpired, optionWords } from './change-samples.js';
import { parseOptions } from './parse-settings.js';
import { openSeries, OPTIONS, WRITES_KEY } from './series-command.js';
import { refuseTsdb, SERIES_TYPE } from './series-type.js';
import { labelsOf, putLabels, series } from './series.js';
import { WordReader } from './word-reader.js';

const DEFINES = {
  ...WRITES_KEY,
  flags: ['write', 'denyoom', 'fast'],
  complexity: 'O(N) where N is the number of labels.',
  arguments: [KEY, OPTIONS],
} as const;

export const CREATE_ROWS: readonly RefusingRow[] = [
  {
    ...DEFINES,
    id: 2100,
    name: 'ts.create',
    summary:
      'Creates a time series. The options are RETENTION, ENCODING, CHUNK_SIZE, DUPLICATE_POLICY, IGNORE and LABELS.',
    differences:
      'ENCODING and CHUNK_SIZE are only reported: samples are always compressed, in chunks of up to 512 bytes.',
    execute({ keyspace, reply, request }) {
      const { settings, labels } = parseOptions(new WordReader(request, 2));
      if (keyspace.writeCollection(1, SERIES_TYPE)?.count !== 0) refuseTsdb('key already exists');
      const mutation = beginChange(keyspace, 1);
      series.create(mutation, settings, labels);
      if (keyspace.mutate(mutation)) reply.ok();
    },
  },
  {
    ...DEFINES,
    id: 2101,
    name: 'ts.alter',
    summary: 'Changes the given options of a time series. LABELS replaces all labels.',
    execute(context) {
      const { keyspace, reply, request } = context;
      const { settings, labels } = parseOptions(new WordReader(request, 2));
      const oldLabels = labelsOf(openSeries(context, 'write'));
      if (settings.retentionMs !== undefined && !discardExpired(keyspace)) return;
      const mutation = beginChange(keyspace, 1);
      Object.assign(series.settings, settings);
      series.putSettings(mutation);
      if (labels !== undefined) putLabels(mutation, labels);
      if (mutation.edits !== undefined)
        writeEdit(mutation.edits, 'TS.ALTER', optionWords(series.settings, labels ?? oldLabels));
      if (keyspace.mutate(mutation)) reply.ok();
    },
  },
];
