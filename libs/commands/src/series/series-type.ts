import { type ModuleIdentity, moduleTypeCode } from '../module-types/module-type.js';
import { refuse } from '../module-types/refusing-command.js';

export const SERIES_TYPE = moduleTypeCode(7);
export const SERIES_IDENTITY: ModuleIdentity = { type: SERIES_TYPE, category: 'timeseries', feature: 'timeSeries' };
/** The name of the type in a payload. */
export const FORMAT_NAME = 'HCseries-';

/** The timestamps of samples are below this. */
export const MAX_TIME = Number.MAX_SAFE_INTEGER;

export const NO_KEY = 'ERR TSDB: the key does not exist';
export const NOT_A_SERIES = 'ERR TSDB: the key is not a TSDB key';
export const WRONG_TYPE = 'ERR WRONGTYPE Operation against a key holding the wrong kind of value';

/** Most errors of series have this prefix. */
export function refuseTsdb(text: string): never {
  refuse(`ERR TSDB: ${text}`);
}
