import { compareWithRedis } from '../testing/differential.support.spec.js';
import { GEO, LEX_RANGES, LISTS, SETS, SORT, SORTED_SETS } from './random-commands.support.spec.js';

compareWithRedis('lists', { ...LISTS, runs: 40 });
compareWithRedis('sets', { ...SETS, runs: 25 });
compareWithRedis('sorted sets', { ...SORTED_SETS, runs: 40 });
compareWithRedis('lexicographic ranges', { ...LEX_RANGES, runs: 15 });
compareWithRedis('geospatial indexes', { ...GEO, runs: 20 });
compareWithRedis('SORT', { ...SORT, runs: 10 });
