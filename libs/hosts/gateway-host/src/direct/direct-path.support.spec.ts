/** Import this first, to give the direct path to every cluster that a spec builds. */
import { CLUSTER_DEFAULTS } from '../whole-stack.support.spec.js';

CLUSTER_DEFAULTS.directPath = true;
