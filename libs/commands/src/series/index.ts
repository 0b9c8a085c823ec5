import type { ModuleType } from '../module-types/module-type.js';
import { tsAlter, tsCreate } from './create-commands.js';
import { fetchSeries } from './fetch-series.js';
import { tsInfo } from './info-command.js';
import { tsMget, tsMrange, tsMrevrange, tsQueryindex } from './label-commands.js';
import { tsGet, tsRange, tsRevrange } from './range-commands.js';
import { tsCreaterule, tsDeleterule } from './rule-commands.js';
import { tsAdd, tsDecrby, tsDel, tsIncrby, tsMadd } from './sample-commands.js';
import { loadSeries, saveSeries } from './serialize.js';
import { FORMAT_NAME, SERIES_IDENTITY } from './series-type.js';
import { hcTsread, hcTswrite } from './step-commands.js';
import { hcTsdump, hcTsload } from './transfer-commands.js';

export const SERIES_MODULE: ModuleType = {
  ...SERIES_IDENTITY,
  module: { name: 'timeseries', version: 80_800 },
  commands: [
    [tsCreate, tsAlter, tsAdd, tsMadd, tsIncrby, tsDecrby, tsDel, tsCreaterule, tsDeleterule],
    [tsGet, tsRange, tsRevrange, tsInfo, tsMget, tsMrange, tsMrevrange, tsQueryindex],
    [hcTsread, hcTswrite, hcTsdump, hcTsload],
  ].flat(),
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
