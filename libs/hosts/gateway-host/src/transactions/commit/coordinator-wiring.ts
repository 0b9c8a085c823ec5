import { type GatewayAnswers, ScriptRunner } from '#libs/hosts/script-host';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { CrossingSamples } from '../../diagnostics/advice/crossing-samples.js';
import type { PubSub } from '../../pubsub/pubsub.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import { CrossPartition } from './cross-partition.js';
import { Recovery } from './recovery.js';
import { Resolver } from './resolver.js';
import { stableReceivers } from './stable-receivers.js';
import { TransactionSender } from '../requests/transaction-sender.js';

export interface CoordinatorInputs extends GatewayBase {
  readonly answers: GatewayAnswers;
  readonly router: OperationRouter;
  readonly pubsub: PubSub;
  readonly samples: CrossingSamples;
}

/** Constructs the components that run and recover transactions across partitions. */
export function wireCoordinator(inputs: CoordinatorInputs): { crossPartition: CrossPartition; recovery: Recovery } {
  const { ports, commands, logger, router } = inputs;
  const { scripts } = ports;
  const statistics = inputs.statistics.transactions;
  const shared = { ...inputs, statistics, sender: new TransactionSender(router), order: inputs.pubsub.order };
  const resolver = new Resolver(shared);
  const scriptRunner =
    scripts &&
    new ScriptRunner({
      scripts,
      commands,
      logger,
      work: ports.longWork,
      gateway: inputs.answers,
      table: () => inputs.member.routing?.table,
      receivers: stableReceivers(inputs.pubsub),
    });
  return {
    crossPartition: new CrossPartition({ ...shared, resolver, scriptRunner }),
    recovery: new Recovery({ ...shared, resolver }),
  };
}
