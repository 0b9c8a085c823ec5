import { errorText } from '#libs/foundation/kernel';
import type { Classified } from './classify.js';
import type { ChaosOperationKind } from './operation.js';
import { classifyResponse } from './rest-operation.js';
import { valueOf } from './values.js';

const problem = (code: string): string => JSON.stringify({ code });
const resp = (line: string): string => JSON.stringify({ resp: `${line}\r\n` });
const DEFECT: Classified = { outcome: 'unknown', reason: 'odd reply', defect: expect.stringContaining('REST') };

describe('classifyResponse', () => {
  it.each<[ChaosOperationKind, number, string, Classified]>([
    ['read', 200, valueOf('r1.7.3'), { outcome: 'ok', result: 'r1.7.3' }],
    ['read', 200, 'r1.7.3|ab', { outcome: 'ok', result: expect.stringMatching(/^broken/) }],
    ['read', 404, problem('NO_SUCH_KEY'), { outcome: 'ok', result: null }],
    ['delete', 404, problem('NO_SUCH_KEY'), { outcome: 'ok', result: false }],
    ['set-if-absent', 412, problem('PRECONDITION_FAILED'), { outcome: 'ok', result: false }],
    ['increment', 200, resp(':4'), { outcome: 'ok', result: 4 }],
    ['increment', 200, resp(`-${errorText('TIMEOUT')}`), { outcome: 'unknown', reason: 'TIMEOUT' }],
    ['write', 503, problem('TRY_AGAIN'), { outcome: 'failed', reason: 'TRYAGAIN' }],
    ['write', 504, problem('TIMEOUT'), { outcome: 'unknown', reason: 'TIMEOUT' }],
    ['write', 503, problem('TIMEOUT'), DEFECT],
    ['write', 500, problem('INTERNAL'), DEFECT],
    ['write', 412, problem('PRECONDITION_FAILED'), DEFECT],
    ['read', 404, problem('UNKNOWN_ROUTE'), DEFECT],
    ['set-if-absent', 204, '', DEFECT],
    ['increment', 200, 'no JSON', DEFECT],
  ])('classifies a %s that got %d %s', (kind, status, body, expected) => {
    expect(classifyResponse({ kind, key: 'r1', argument: null }, status, body)).toEqual(expected);
  });
});
