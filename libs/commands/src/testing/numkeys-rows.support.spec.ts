/** Rows for the three `numkeys` forms. */
import { lmpop } from '../list/lmpop.js';
import { evalScript } from '../scripting/script-calls.js';
import { zunionstore } from '../sorted-set/zunionstore.js';

export const NUMKEYS_ROWS = [zunionstore, lmpop, evalScript];
