import { bitmapComparison, LCS_COMPARISON } from '../testing/bit-commands.support.spec.js';
import { compareWithRedis } from '../testing/differential.support.spec.js';

compareWithRedis('bitmaps', bitmapComparison(false));
compareWithRedis('LCS', LCS_COMPARISON);
