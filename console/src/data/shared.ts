/** The server's own code, so that the console agrees with the commands. `build-console.mjs` lists these files too. */
export { drainWarning } from '../../../libs/control/cluster/src/table/drain-warning.js';
export { parseDuration, parseTime } from '../../../libs/data/history/src/times.js';
export { parseByteSize } from '../../../libs/foundation/kernel/src/byte-size.js';
