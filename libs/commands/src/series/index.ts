import type { ModuleType } from '../module-types/module-type.js';
import { defineRefusingCommand } from '../module-types/refusing-command.js';
import { CREATE_ROWS } from './create-commands.js';
import { fetchSeries } from './fetch-series.js';
import { INFO_ROW } from './info-command.js';
import { QUERY_ROWS } from './query-commands.js';
import { RULE_ROWS } from './rule-commands.js';
import { SAMPLE_ROWS } from './sample-commands.js';
import { loadSeries, saveSeries } from './serialize.js';
import { FORMAT_NAME, SERIES_IDENTITY } from './series-type.js';
import { STEP_ROWS } from './step-commands.js';
import { TRANSFER_ROWS } from './transfer-commands.js';

const ROWS = [CREATE_ROWS, SAMPLE_ROWS, RULE_ROWS, QUERY_ROWS, INFO_ROW, STEP_ROWS, TRANSFER_ROWS].flat();

export const SERIES_MODULE: ModuleType = {
  ...SERIES_IDENTITY,
  module: { name: 'timeseries', version: 80_800 },
  commands: ROWS.map((row) => defineRefusingCommand(SERIES_IDENTITY, row)),
  format: {
    typeName: 'TSDB-TYPE',
    name: FORMAT_NAME,
    version: 1,
    isRedisFormat: false,
    chunks: { read: 'HC.TSDUMP', write: 'HC.TSLOAD' },
    fetch: fetchSeries,
  },
  save: saveSeries,
  load: loadSeries,
};
