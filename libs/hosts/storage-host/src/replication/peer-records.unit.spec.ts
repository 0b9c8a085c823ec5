import { ManualNetwork } from '#libs/testing/test-ports';
import { SUBJECTS } from '../storage-bench.support.spec.js';
import { PeerRecords } from './peer-records.js';

describe('records that are read from peers', () => {
  it('are gone after the common record, so that a feed whose own log was trimmed meanwhile starts a new search', () => {
    const network = new ManualNetwork();
    const peers = new PeerRecords({
      data: network.bus(),
      subjects: SUBJECTS,
      peersOf: () => ['s2'],
      vectorOf: () => [],
    });
    const common = { epoch: 6, sequence: 13 };
    peers.find(18, 1_000, common, () => undefined);
    const outcomes: string[] = [];
    peers.read(
      { group: 18, after: common, maxBytes: 4_096, request: 0 },
      () => undefined,
      (outcome) => outcomes.push(outcome),
    );
    expect(outcomes).toEqual(['gone']);
    expect(network.messagesOf(SUBJECTS.suffixOf('s2'))).toHaveLength(1);
  });
});
