/** The slower part of same-specs.unit.spec.ts. */
import './direct-path.support.spec.js';
import '../change-feed/change-feeds.unit.spec.js';
import '../dispatch/large-commands.unit.spec.js';
import '../flow-control.unit.spec.js';
import '../full-disk.unit.spec.js';
import '../scripts/running-scripts.unit.spec.js';
import '../transactions/commit-faults.unit.spec.js';
import '../whole-stack.unit.spec.js';
