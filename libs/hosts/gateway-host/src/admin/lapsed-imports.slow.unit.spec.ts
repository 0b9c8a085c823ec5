import { held, IMPORT_LEASE, LAPSED, MARKER_PREFIX } from '#libs/protocol/rdb';
import { Cluster, manyKeys } from '../whole-stack.support.spec.js';

const LATER_MS = 4_000_000_000_000;

it('stops restoring when the lease is renewed, and continues after the next lapse', () => {
  const cluster = new Cluster({ isKept: true });
  cluster.addGateway();
  cluster.advance(3_000);
  const client = cluster.client();
  const keys = manyKeys(600);
  const markers = [0, 1].map((index) => `${MARKER_PREFIX}${index}`);
  client.call(...keys.map((key) => `SET ${key} 1 PXAT ${held(LATER_MS)}`), ...markers.map((key) => `SET ${key} 1`));
  client.call(['SET', IMPORT_LEASE, 'one 2 first']);
  const restored = () => client.call(...keys.map((key) => `PEXPIRETIME ${key}`)).split(`:${LATER_MS}\r\n`).length - 1;

  // The import renews its lease while the gateway's first transaction is on its way.
  const renewer = cluster.client();
  let isRenewed = false;
  cluster.network.rule = ({ payload }) => {
    if (!isRenewed && Buffer.from(payload).includes('PEXPIREAT')) {
      isRenewed = true;
      cluster.network.time.endOfTurn(() => renewer.post(['SET', IMPORT_LEASE, 'one 2 second']));
    }
    return 'deliver';
  };
  cluster.advance(70_000);
  const early = restored();
  expect([isRenewed, early < keys.length]).toEqual([true, true]);
  const lapsed = () => client.call(['MGET', ...markers]).split(LAPSED).length - 1;
  expect(lapsed()).toBe(early > 0 ? 2 : 0);

  cluster.advance(60_000);
  expect([restored(), lapsed(), client.call(['EXISTS', IMPORT_LEASE])]).toEqual([keys.length, 2, ':0\r\n']);
});
