import { bulk } from '../transactions/coordinator-rig.support.spec.js';
import { hotRig } from './hot-rig.support.spec.js';

it('repeats a write that waited for a revocation when its primary failed, although other operations had passed it', () => {
  const rig = hotRig();
  const { cluster, writer, keys } = rig;
  const [key, elsewhere] = keys;
  rig.heat(`GET ${key}`);
  rig.onRevocations(() => 'drop');
  writer.post(`SET ${key} new`, `INCR ${elsewhere}`);
  cluster.advance(10);
  expect(cluster.client('g2').call(`INCR {${key}}neighbour`)).toBe(':1\r\n');
  expect(writer.socket.take()).toBe('');
  cluster.network.rule = () => 'deliver';
  rig.cutOff(rig.primaryOf(key));
  cluster.advance(10_000);
  expect([writer.socket.take(), writer.call(`GET ${key}`)]).toEqual(['+OK\r\n:1\r\n', bulk('new')]);
});
