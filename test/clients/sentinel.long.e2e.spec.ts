// Clients in Sentinel mode, which must wait for their timeouts to leave a frozen gateway.
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { describeWith } from '../support/prerequisites.js';
import { areAllThreadsStopped } from '../support/stopped-threads.js';
import { until } from '../support/until.js';
import {
  ignore,
  LIMIT_MS,
  name,
  password,
  sentinelPassword,
  tcpPortIn,
  useSentinelGateways,
} from './sentinel-gateways.js';

describeWith(['nats-server'], 'three gateways with a Sentinel port', () => {
  const { cleanups, agreedMaster, sentinelsFrom } = useSentinelGateways();

  it(
    'let ioredis and node-redis with timeouts leave a frozen master that is also their first Sentinel',
    async () => {
      const frozen = await agreedMaster();
      const nodes = sentinelsFrom(frozen);
      const ioredis = new Redis({
        sentinels: nodes,
        name,
        password,
        sentinelPassword,
        sentinelCommandTimeout: 2_000,
        socketTimeout: 5_000,
      }).on('error', ignore);
      const nodeRedis = createSentinel({
        name,
        sentinelRootNodes: nodes,
        scanInterval: 10_000,
        nodeClientOptions: { password },
        sentinelClientOptions: { password: sentinelPassword, pingInterval: 1_000, socket: { socketTimeout: 3_000 } },
      }).on('error', ignore);
      cleanups.push(
        () => frozen.signal('SIGCONT'),
        () => ioredis.disconnect(),
        () => nodeRedis.destroy(),
      );
      await Promise.all([ioredis.ping(), nodeRedis.connect()]);
      frozen.signal('SIGSTOP');
      await until('the master is frozen', () => areAllThreadsStopped(frozen.pid));
      const infos = await Promise.all([ioredis, nodeRedis].map((client) => client.info('server')));
      expect(infos.map(tcpPortIn)).not.toContain(frozen.ports.respPort);
    },
    LIMIT_MS,
  );
});
