import type { Member } from './cluster-state.js';
import { missingContainers } from './compose-findings.js';

const UP = { state: 'up', partitions: 9 };
const STOPPED = { state: 'left', partitions: 9 };
const DRAINED = { state: 'left', partitions: 0 };

it.each([
  ['stopped owners', [UP, STOPPED, DRAINED, STOPPED, UP], {}, [expect.stringContaining('scale.sh 4"')]],
  ['a drained node', [UP, DRAINED, UP], {}, []],
  ['a local cluster', [UP, STOPPED], { host: '127.0.0.1' }, []],
  ['Kubernetes', [UP, STOPPED], { id: 'hypercache-storage-0' }, []],
])('names the scale command only where it helps: %s', (_, nodes, fields, actions) => {
  const members = nodes.map(
    (node, index) =>
      ({ id: `storage-${index + 1}`, role: 'storage-node', host: `host-${index}`, ...node, ...fields }) as Member,
  );
  expect(Array.from(missingContainers(members), ({ action }) => action)).toEqual(actions);
});
