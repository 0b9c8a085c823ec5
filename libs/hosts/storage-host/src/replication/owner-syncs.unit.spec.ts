import { FEATURE_LEVEL } from '#libs/control/cluster';
import { OwnerSyncs } from './owner-syncs.js';

/** A sole owner of two groups, whose syncs end at once. */
function soleOwner() {
  const syncs = { count: 0, groups: new Set() };
  const tracker = {
    syncedAlone: [],
    leads: () => false,
    isSynced: (group) => syncs.groups.has(group),
    noteSynced: (group) => syncs.groups.add(group),
  };
  const whenSynced = (done) => {
    syncs.count++;
    done(true);
  };
  const owner = new OwnerSyncs({
    nodeId: 's1',
    leadership: { tracker, positions: { epochs: [1, 1], sequences: [5, 7] }, numbers: { of: () => 0 } },
    durability: { syncPolicy: 'everysec', whenSynced },
    featureLevel: () => FEATURE_LEVEL,
    onSynced: () => undefined,
  });
  return { owner, syncs };
}

it.each([
  ['the sync of another group', (owner) => owner.request(1), [0, 1]],
  ['the next tick', (owner) => owner.tick(), [0]],
])('defers a request until %s', (_, trigger, groups) => {
  const { owner, syncs } = soleOwner();
  owner.request(0, true);
  owner.endTurn();
  expect([syncs.count, owner.hasPending]).toEqual([0, true]);
  trigger(owner);
  owner.endTurn();
  expect(syncs).toEqual({ count: 1, groups: new Set(groups) });
});
