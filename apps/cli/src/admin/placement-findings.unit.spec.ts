import { readLargePrefixFindings, readPlacementFindings } from './placement-findings.js';

const COMMAND = 'STORE ALTER jobs TOGETHER shop:';
const ADVICE = { store: 'jobs', prefixes: ['shop:'], transactions: 400, crossing_transactions: 400, command: COMMAND };

it.each([
  [0, new RegExp(`^Run ${COMMAND}$`)],
  [3_600_000, new RegExp(`earlier versions of those keys cannot be read, restored or undone.* Run ${COMMAND} FORCE$`)],
])('gives the command that gathers a queue, and its price with a history of %i ms', async (historyMs, action) => {
  const gateway = { run: async () => [Object.entries({ ...ADVICE, keys: 3, bytes: 100 }).flat()] };
  const [finding] = await readPlacementFindings(gateway, [{ name: 'jobs', history_ms: historyMs }]);
  expect(finding.action).toMatch(action);
});

it.each([
  [0, ['prefix-too-large']],
  [9_000, []],
])("compares a prefix's stored size with the limit if compression saves %i bytes", async (savedBytes, codes) => {
  const store = { name: 'jobs', together: ['shop:'], gathered: [], nodes: 3, replicas: 3 };
  const memory = { used_bytes: 3_000, limit_bytes: 3_000, compression_saved_bytes: savedBytes };
  const findings = await readLargePrefixFindings({ run: async () => ['bytes', 800] }, [{ ...store, ...memory }]);
  expect(findings.map(({ code }) => code)).toEqual(codes);
});
