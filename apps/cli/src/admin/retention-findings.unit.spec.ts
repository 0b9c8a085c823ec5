import { doubtfulRetentions } from './retention-findings.js';

it('warns of the stores whose retention the server doubts', () => {
  const stores = [{ name: 'a' }, { name: 'b', history_warning: 'the history is kept for only 30 ms' }];
  expect([...doubtfulRetentions(stores)]).toMatchObject([
    { severity: 'warning', problem: 'In store b, the history is kept for only 30 ms.' },
  ]);
});
