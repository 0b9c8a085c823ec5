import { formed } from '../whole-stack.support.spec.js';
import { expectCutOutlasts, standalone } from './cut-contents.support.spec.js';

it.each(['FLUSHDB', 'FLUSHALL'])('a cut outlasts %s on a standalone server', (command) =>
  expectCutOutlasts(standalone(), command),
);

it('a cut outlasts FLUSHDB on a cluster', () => expectCutOutlasts(formed({ partitionCount: 16 }), 'FLUSHDB'));
