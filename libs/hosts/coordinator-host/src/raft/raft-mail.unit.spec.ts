import type { Message } from '#libs/control/raft';
import { CollectingLogger, ManualNetwork } from '#libs/testing/test-ports';
import { RaftMail } from './raft-mail.js';

it('logs the envelope of each Raft message at TRACE', () => {
  const [network, logger] = [new ManualNetwork(), new CollectingLogger()];
  const bus = network.bus();
  const [sender, receiver] = [1, 2].map((id) => new RaftMail({ bus, logger }, 'group', id, (to) => `raft.${to}`));
  bus.subscribe('raft.2', ({ payload }) => void receiver.open(payload));
  const message: Message = { type: 'timeout-now', from: 1, to: 2, term: 7 };
  for (const level of ['DEBUG', 'TRACE'] as const) {
    logger.level = level;
    sender.send(message);
    network.settle();
  }
  expect(logger.lines).toEqual([
    { level: 'TRACE', component: 'RAFT', message: 'Raft message sent', fields: { details: message } },
    { level: 'TRACE', component: 'RAFT', message: 'Raft message received', fields: { details: message } },
  ]);
});
