import { FRAME_TYPES, writeFrameHeader } from '#libs/protocol/wire';
import { CollectingLogger, ManualNetwork } from '#libs/testing/test-ports';
import { LoggingBus } from './logging-bus.js';

function exchange(logger: CollectingLogger): string[] {
  const network = new ManualNetwork();
  const bus = new LoggingBus(network.bus(), logger);
  const received: string[] = [];
  const frame = Buffer.from('0123456789hunter2');
  writeFrameHeader(frame, FRAME_TYPES.OPERATIONS, frame.length);
  bus.subscribe('a', ({ subject, replyTo }) => {
    received.push(subject);
    if (replyTo !== undefined) network.bus().publish(replyTo, Buffer.from('hunter2'));
  });
  bus.publish('a', frame, { headers: { authorization: 'hunter2' } });
  network.settle();
  for (const subject of ['a', 'nobody']) {
    bus.request(subject, Buffer.from('hunter2'), 100, (outcome) =>
      received.push(outcome.ok ? 'reply' : outcome.reason),
    );
    network.settle();
  }
  return received;
}

describe('LoggingBus', () => {
  it('passes messages on, and logs nothing below TRACE', () => {
    const logger = new CollectingLogger();
    logger.level = 'DEBUG';
    expect(exchange(logger)).toEqual(['a', 'a', 'reply', 'no-responders']);
    expect(logger.lines).toEqual([]);
  });

  it('passes on the address of a slow server', () => {
    const bus = Object.assign(new ManualNetwork().bus(), { slowServer: 'n1:4222', linkDelayMs: 200 });
    expect(new LoggingBus(bus, new CollectingLogger()).slowServer).toBe('n1:4222');
    expect(new LoggingBus(bus, new CollectingLogger()).linkDelayMs).toBe(200);
  });

  it('logs the subject, frame type and size of each message at TRACE', () => {
    const logger = new CollectingLogger();
    logger.components = { EVENT_BUS: 'TRACE' };
    expect(exchange(logger)).toEqual(['a', 'a', 'reply', 'no-responders']);
    expect(logger.lines.map(({ message, fields }) => [message, fields])).toEqual([
      ['message sent', { details: { subject: 'a', frame: 'OPERATIONS', bytes: 17 } }],
      ['message received', { details: { subject: 'a', frame: 'OPERATIONS', bytes: 17 } }],
      ['request sent', { details: { subject: 'a', bytes: 7 } }],
      ['message received', { details: { subject: 'a', bytes: 7 } }],
      ['reply received', { details: { subject: 'a', bytes: 7 } }],
      ['request sent', { details: { subject: 'nobody', bytes: 7 } }],
      ['request failed', { details: { subject: 'nobody', reason: 'no-responders' } }],
    ]);
  });
});
