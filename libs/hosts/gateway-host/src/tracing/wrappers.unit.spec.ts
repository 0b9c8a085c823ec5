/** TRACEPARENT and EXPLAIN. */
import { hexText } from '#libs/foundation/kernel';
import { parsed } from '../diagnostics.support.spec.js';
import { tracedCluster } from './traced-cluster.support.spec.js';

const TRACE_ID = 'af7651916cd43dd8448eb211c80319c7';
const SPAN_ID = 'b7ad6b7169203331';
const TRACEPARENT = `TRACEPARENT 00-${TRACE_ID}-${SPAN_ID}-01`;

const { cluster, client, telemetry, network, spans, named, placeOf, pause } = tracedCluster();
beforeEach(() => {
  spans.length = 0;
  telemetry.enabled = true;
});

// oxlint-disable-next-line typescript/no-explicit-any -- The replies have known shapes.
const fieldsOf = (list: any[]) =>
  Object.fromEntries(list.flatMap((name, i) => (i % 2 === 0 ? [[name, list[i + 1]]] : [])));

describe('TRACEPARENT', () => {
  it("runs one command in the caller's trace", () => {
    expect(client.call(`${TRACEPARENT} SET k v`, 'GET k')).toBe('+OK\r\n$1\r\nv\r\n');
    expect(hexText(named('SET').parent!.spanId)).toBe(SPAN_ID);
    expect(new Set(spans.map(({ context }) => hexText(context.traceId)))).toEqual(new Set([TRACE_ID]));
    expect(spans.map(({ name }) => name)).not.toContain('GET');
  });

  it('traces a command that the gateway executes', () => {
    expect(client.call(`${TRACEPARENT} ECHO hi`)).toBe('$2\r\nhi\r\n');
    expect(spans).toMatchObject([{ name: 'ECHO', isEnded: true }]);
  });

  it('records nothing under an unsampled parent, or while tracing is off', () => {
    expect(client.call(`TRACEPARENT 00-${TRACE_ID}-${SPAN_ID}-00 SET k v`)).toBe('+OK\r\n');
    telemetry.enabled = false;
    expect(client.call(`${TRACEPARENT} SET k v`)).toBe('+OK\r\n');
    expect(spans).toEqual([]);
  });

  it.each([`${TRACEPARENT} CONSISTENCY ALL`, `CONSISTENCY ALL ${TRACEPARENT}`])('combines as %s', (prefix) => {
    expect(client.call(`${prefix} SET k v`)).toBe('+OK\r\n');
    expect(named('SET').attributes['hypercache.consistency']).toBe('ALL');
  });
});

describe('EXPLAIN', () => {
  it('returns the reply, the partition, the owners, the trace id and the time of each step', () => {
    const { partition, primary, replicas } = placeOf('k');
    pause(replicas[0]);
    client.call('EXPLAIN CONSISTENCY ALL SET k v');
    cluster.advance(40);
    network.release();
    const { hops, ...request } = fieldsOf(parsed(client.socket.take()));
    expect(request).toEqual({
      reply: 'OK',
      store: 'default',
      consistency: 'ALL',
      partition,
      owners: [primary, ...replicas],
      trace_id: hexText(named('SET').context.traceId),
      total_us: 40_000,
    });
    expect(hops.map(fieldsOf)).toMatchObject([{ node: primary, outcome: 'replied', round_trip_us: 40_000 }]);
    expect(fieldsOf(fieldsOf(hops[0]).steps_us)).toEqual({
      'storage.operation': 40_000,
      'storage.queue': 0,
      'storage.execute': 0,
      'storage.log_write': 0,
      'storage.quorum_wait': 40_000,
      [`replicate ${replicas[0]}`]: 40_000,
      [`replicate ${replicas[1]}`]: 0,
    });
  });

  it('has timings but no trace id while tracing is off, and holds an error reply', () => {
    telemetry.enabled = false;
    client.call('SET text v');
    const { reply, trace_id: traceId, hops } = fieldsOf(parsed(client.call('EXPLAIN INCR text')));
    expect([reply, traceId]).toEqual([expect.stringMatching(/^-ERR value is not an integer/), null]);
    expect(fieldsOf(hops[0]).steps_us).toContain('storage.execute');
    expect(spans).toEqual([]);
  });

  it('lists a hop per node for a command without keys', () => {
    const { partition, hops } = fieldsOf(parsed(client.call('EXPLAIN DBSIZE')));
    expect([partition, hops.length]).toEqual([null, 3]);
  });

  it('is a map in RESP3, and keeps its place in a pipeline', () => {
    const other = cluster.client();
    other.call('HELLO 3');
    expect(other.call('EXPLAIN GET none', 'PING')).toMatch(/^%8\r\n\$5\r\nreply\r\n_\r\n.*\+PONG\r\n$/s);
  });
});

describe('a wrapped command', () => {
  it.each([
    ['TRACEPARENT nonsense SET bad v', /^-ERR TRACEPARENT: the header must be/],
    [`TRACEPARENT 00-${'0'.repeat(32)}-${SPAN_ID}-01 SET bad v`, /^-ERR TRACEPARENT: the header must be/],
    [`${TRACEPARENT} EXPLAIN ${TRACEPARENT} SET bad v`, /^-ERR TRACEPARENT can be given only once/],
    ['EXPLAIN CONSISTENCY ONE EXPLAIN SET bad v', /^-ERR EXPLAIN can be given only once/],
    ['EXPLAIN SELECT 3', /^-ERR EXPLAIN: 'select' runs at the gateway/],
    ['EXPLAIN SET bad', /^-ERR wrong number of arguments for 'set'/],
    ['EXPLAIN NOTHING', /^-ERR unknown command 'NOTHING'/],
    [TRACEPARENT, /^-ERR wrong number of arguments for 'traceparent'/],
  ])('is refused in %s', (command, error) => {
    expect(client.call(command)).toMatch(error);
    expect(client.call('EXISTS bad')).toBe(':0\r\n');
  });

  it.each(['EXPLAIN', TRACEPARENT, `${TRACEPARENT} EXPLAIN CONSISTENCY ONE`])('obeys the ACL under %s', (prefix) => {
    const admin = cluster.addGateway(`acl${prefix.length}`, { users: new Map([['default', 'pw']]) });
    cluster.advance(1_000);
    const user = cluster.client(`acl${prefix.length}`);
    expect(admin.unreadyReasons()).toEqual([]);
    expect(user.call(`${prefix} GET open:1`)).toMatch(/^-NOAUTH/);
    user.call('AUTH pw');
    expect(user.call('ACL SETUSER app on >app ~open:* +@read +@connection')).toBe('+OK\r\n');
    expect(user.call('AUTH app app')).toBe('+OK\r\n');
    expect(user.call(`${prefix} SET open:1 v`)).toMatch(/^-NOPERM.*'set'/);
    expect(user.call(`${prefix} GET closed`)).toMatch(/^-NOPERM.*key/);
    expect(user.call(`${prefix} CONFIG GET maxmemory`)).toMatch(/^-NOPERM.*'config\|get'/);
    expect(user.call(`${prefix} GET open:1`)).toContain('$-1\r\n');
  });
});
