import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { type ClientCommand, type CommandResult, echo, get, getAll, increment, set, setAll } from './client-command.js';
import { EventQueue } from './event-queue.js';
import { History } from './history.js';
import { SimClient } from './sim-client.js';

function makeClient() {
  const queue = new EventQueue();
  const history = new History();
  const findings: string[] = [];
  const state = { commitMs: 0, pausedMs: 0, switches: 0, flowId: 1, closed: 0, sent: '' };
  const client = new SimClient(1, {
    queue,
    history,
    level: 'ONE',
    replyWithinMs: 100,
    commitWithinMs: () => state.commitMs,
    gatewayPausedMs: () => state.pausedMs,
    tableVersion: () => 1,
    switches: () => state.switches,
    flowId: () => state.flowId,
    onFinding: (text) => findings.push(text),
    onClosed: () => state.closed++,
  });
  client.attach({ send: (bytes) => (state.sent += latin1Text(bytes, 0, bytes.length)), breakOff: () => undefined });
  const results: CommandResult[] = [];
  const send = (...commands: ClientCommand[]): void => client.send(commands, (result) => results.push(result));
  const receive = (text: string): void => client.onBytes(latin1Bytes(text));
  const outcomes = (): string[] => results.map(({ outcome }) => outcome);
  return { queue, history, findings, state, client, results, outcomes, send, receive };
}

describe('simulated client', () => {
  it('matches replies to commands in order, however they are split into chunks', () => {
    const { send, receive, results, findings, state, history } = makeClient();
    send(set('k', 'v'), get('k'), increment('c'), getAll(['k', 'none']), echo('x'));
    expect(state.sent).toContain('*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n*2\r\n$3\r\nGET\r\n');
    for (const char of '+OK\r\n$1\r\nv\r\n:1\r\n*2\r\n$1\r\nv\r\n$-1\r\n$1\r\nx\r\n') receive(char);
    expect(results.map(({ answers }) => answers)).toEqual([['OK'], ['v'], [1], ['v', null], []]);
    expect(findings).toEqual([]);
    expect(history.operations.map(({ key, id }) => [key, id])).toEqual([
      ['k', 0],
      ['k', 1],
      ['c', 2],
      ['k', 3],
      ['none', 4],
    ]);
  });

  it('distinguishes errors without an effect from those with an unknown outcome', () => {
    const { send, receive, outcomes, findings } = makeClient();
    send(
      set('k', 'v'),
      set('k', 'v'),
      setAll([
        ['k', '1'],
        ['l', '2'],
      ]),
    );
    receive('-CLUSTERDOWN The cluster is down\r\n-TIMEOUT no answer\r\n-TRYAGAIN later\r\n');
    expect(outcomes()).toEqual(['failed', 'unknown', 'failed']);
    expect(findings).toEqual([]);
  });

  it.each([
    [get('k'), ':5\r\n'],
    [set('k', 'v'), '$1\r\nv\r\n'],
    [increment('c'), '+OK\r\n'],
    [getAll(['a', 'b']), '*1\r\n$-1\r\n'],
    [echo('x'), '$1\r\ny\r\n'],
    [get('k'), '-ERR internal error\r\n'],
  ])('detects a reply that does not fit its command', (command, reply) => {
    const { send, receive, outcomes, findings } = makeClient();
    send(command);
    receive(reply);
    expect(outcomes()).toEqual(['unknown']);
    expect(findings).toHaveLength(1);
  });

  it('gives a second deadline only to a command whose connection had an operation deferred meanwhile', () => {
    const { send, receive, queue, state, findings } = makeClient();
    for (const [key, rounds, ms] of [
      ['deferred', 1, 190],
      ['later', 0, 190],
      ['stuck', 3, 210],
    ]) {
      send(get(key));
      state.flowId += rounds;
      queue.runFor(ms);
      receive('$-1\r\n');
    }
    expect(findings).toEqual([
      'connection 1: GET later was answered after 190 ms',
      'connection 1: GET stuck was answered after 210 ms',
    ]);
  });

  it('starts a deadline when the command that was in flight at a change of prefixes has ended', () => {
    const { send, receive, queue, state, findings } = makeClient();
    send(get('before'));
    state.switches++;
    send(get('first'), get('second'));
    for (let replies = 0; replies < 3; replies++) {
      queue.runFor(90);
      receive('$-1\r\n');
    }
    expect(findings).toEqual(['connection 1: GET second was answered after 180 ms']);
  });

  it.each([
    [0, ['MGET a b was answered after 250 ms', 'GET c was answered after 340 ms']],
    [100, ['MGET a b was answered after 250 ms']],
    [200, []],
  ])('gives an atomic command %i ms more, and starts the next deadline at its reply', (commitMs, late) => {
    const { send, receive, queue, state, findings } = makeClient();
    state.commitMs = commitMs;
    send(getAll(['a', 'b']), get('c'));
    queue.runFor(250);
    receive('*2\r\n$-1\r\n$-1\r\n');
    queue.runFor(90);
    receive('$-1\r\n');
    expect(findings).toEqual(late.map((text) => `connection 1: ${text}`));
  });

  it('detects surplus, malformed and late replies, but allows for pauses of the gateway', () => {
    const surplus = makeClient();
    surplus.receive('+OK\r\n');
    expect(surplus.findings).toEqual(['connection 1: a reply without a command']);
    const malformed = makeClient();
    malformed.send(get('k'));
    malformed.receive('what\r\n');
    expect(malformed.findings).toEqual(['connection 1: malformed reply']);
    expect([malformed.client.isOpen, malformed.state.closed]).toEqual([false, 1]);
    const late = makeClient();
    late.send(get('k'), get('k'));
    late.queue.runFor(150);
    late.receive('$-1\r\n');
    expect(late.findings).toEqual(['connection 1: GET k was answered after 150 ms']);
    late.state.pausedMs = 80;
    late.receive('$-1\r\n');
    expect(late.findings).toHaveLength(1);
  });

  it.each([
    ['a write behind a read', get('k'), '$-1\r\n', 0],
    ['no other command', set('k', 'v'), '+OK\r\n', 1],
  ])('counts the deadline of %s from the earlier reply', (_, first, reply, lateCount) => {
    const { send, receive, queue, findings } = makeClient();
    send(first, set('k', 'v'));
    for (const each of [reply, '+OK\r\n']) {
      queue.runFor(90);
      receive(each);
    }
    expect(findings).toHaveLength(lateCount);
  });

  it('records an unknown outcome for commands that were unanswered when the connection broke', () => {
    const { client, send, outcomes, history, state } = makeClient();
    send(set('k', 'v'));
    expect(client.pending).toBe(1);
    client.close();
    client.onClosed();
    expect(outcomes()).toEqual(['unknown']);
    expect(history.operations[0]).toMatchObject({ outcome: 'unknown', returnMs: Infinity });
    expect(state.closed).toBe(1);
  });
});
