import { EVENT_KINDS, EventBatch } from '#libs/data/events';
import { NO_LONG_WORK } from '#libs/foundation/ports';
import { TurnPipeline, type TurnPipelineParts } from './turn-pipeline.js';

/** A pipeline whose consumers record each call, with the number of events in the batch at that moment. */
function setUp({ isReplicated = true } = {}) {
  const events = new EventBatch();
  const statistics = { events: 0, eventBytes: 0 };
  const calls: string[] = [];
  const hooks = new Map<string, () => void>();
  const step = (name: string) => () => {
    calls.push(`${name} ${events.count}`);
    const hook = hooks.get(name);
    hooks.delete(name);
    hook?.();
  };
  const keyspaceEvents = {
    endTurn: (barrier: { whenDurable(done: () => void): void }) => barrier.whenDurable(() => undefined),
  };
  const pipeline = new TurnPipeline({
    events,
    statistics,
    hybridClock: { nowMs: () => 1, advance: step('timestamp') },
    work: NO_LONG_WORK,
    onEvents: step('observe'),
    moveSource: { follow: step('move') },
    changes: { onTurn: step('feed') },
    durability: { record: step('log'), whenDurable: step('notify when durable') },
    stores: { keyspaceEvents, leases: { flush: () => undefined } },
  } as unknown as TurnPipelineParts);
  const replication = {
    ship: step('ship'),
    turns: { whenDurable: step('notify when committed') },
    endTurn: step('acknowledge'),
  };
  if (isReplicated) pipeline.attachReplication(replication as never);
  return {
    pipeline,
    events,
    statistics,
    calls,
    addEvent: () => {
      events.begin(EVENT_KINDS.entrySet, 0, 0, 0, 1);
      events.end();
    },
    /** Runs an action inside the next call of a step. */
    during: (name: string, action: () => void) => hooks.set(name, action),
  };
}

const turnOf = (count: number) => [
  ...(count > 0 ? [`timestamp ${count}`, `observe ${count}`] : []),
  ...['move', 'ship', 'feed', 'log', 'notify when committed'].map((name) => `${name} ${count}`),
  'acknowledge 0',
];

describe('the end of a turn', () => {
  it('timestamps, ships, logs and notifies in that order, and empties the batch before replication advances', () => {
    const { pipeline, calls, addEvent } = setUp();
    addEvent();
    addEvent();
    pipeline.endTurn();
    expect(calls).toEqual([
      'timestamp 2',
      'observe 2',
      'move 2',
      'ship 2',
      'feed 2',
      'log 2',
      'notify when committed 2',
      'acknowledge 0',
    ]);
  });

  it('lets notifications wait for the WAL alone on a node without replication', () => {
    const { pipeline, calls, addEvent } = setUp({ isReplicated: false });
    addEvent();
    pipeline.endTurn();
    expect(calls).toEqual(['timestamp 1', 'observe 1', 'move 1', 'feed 1', 'log 1', 'notify when durable 1']);
  });

  it('runs every stage for an empty batch, but does not advance the clock', () => {
    const { pipeline, calls } = setUp();
    pipeline.endTurn();
    expect(calls).toEqual(turnOf(0));
  });

  it('passes the events that replication appends through all stages as another turn', () => {
    const { pipeline, calls, addEvent, during } = setUp();
    addEvent();
    addEvent();
    during('acknowledge', addEvent);
    pipeline.endTurn();
    expect(calls).toEqual([...turnOf(2), ...turnOf(1)]);
  });

  it('finishes the current pass before it runs one that a stage requests', () => {
    const { pipeline, calls, addEvent, during } = setUp();
    addEvent();
    during('ship', () => pipeline.endTurn());
    pipeline.endTurn();
    expect(calls).toEqual([...turnOf(1), ...turnOf(0)]);
  });

  it('counts each event once', () => {
    const { pipeline, events, statistics, addEvent } = setUp();
    addEvent();
    const eventBytes = events.length;
    pipeline.endTurn();
    pipeline.endTurn();
    expect(statistics).toEqual({ events: 1, eventBytes });
  });

  it('can run again after a stage has thrown', () => {
    const { pipeline, calls, during } = setUp();
    during('log', () => {
      throw new Error('broken');
    });
    expect(() => pipeline.endTurn()).toThrow('broken');
    calls.length = 0;
    pipeline.endTurn();
    expect(calls).toEqual(turnOf(0));
  });
});
