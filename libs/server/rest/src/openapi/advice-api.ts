/** The OpenAPI description of the advice route. */
import { AdviceController } from '../diagnostics/advice-controller.js';
import { describe, jsonResponse, operation, problemResponses } from './describe.js';

const ADVICE = {
  store: 'default',
  prefixes: ['shop:'],
  transactions: 2_400,
  crossing_transactions: 2_500,
  keys: 110,
  bytes: 48_000,
  command: 'STORE ALTER default TOGETHER bull: TOGETHER shop:',
  not_automatic: 'it would end the history of those keys, which needs FORCE',
};

export function describeAdvice(): void {
  describe(
    AdviceController,
    'list',
    ...operation(
      'cluster',
      'listAdvice',
      'List the key prefixes to keep together',
      'Estimated from samples of the last one to two minutes, over all gateways. Lists only the stores in which the user may read all keys.',
    ),
    jsonResponse(200, 'The advice', 'Advice', { advice: [ADVICE] }),
    ...problemResponses(),
  );
}
