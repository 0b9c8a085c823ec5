import { count, encoding, list, nullable, object, schemaRef, text } from './schema-parts.js';

/** The replies of the slow log, latency and statistics routes. */
export const DIAGNOSTICS_SCHEMAS = {
  SlowLog: object('The slow requests of all gateways.', {
    entries: list(
      object('A slow request.', {
        id: count('The id of the entry.'),
        time: text('When the request ended, in ISO 8601, to the second.'),
        duration_us: count('Microseconds, measured at the gateway.'),
        arguments: list(text('An argument, cut at 128 bytes.'), 'The command and its arguments.'),
        encoding: encoding('The encoding of the arguments: base64 if any of them is not UTF-8.'),
        client_address: text('`internal:0` for a REST request.'),
        client_name: nullable('string', 'The name that the client set.'),
        gateway: nullable('string', 'The gateway that received the request.'),
        node: nullable('string', 'The storage node that served it.'),
        store: nullable('string', 'The store.'),
        trace_id: nullable('string', 'Null if the request was not traced.'),
        error: nullable('string', 'The error code, if the request failed.'),
      }),
      'Newest first.',
    ),
    trace_url: nullable('string', 'The setting `http.trace_url`. Replace `{trace_id}` in it to link to a trace.'),
  }),
  Latencies: object('Histograms of command times, summed over all gateways. Overlapping commands share the time.', {
    commands: list(
      object('A command that has been called.', {
        command: text('Its name.'),
        calls: count('Calls since the gateways started, or since CONFIG RESETSTAT.'),
        buckets: list(
          object('A bucket.', { le_us: count('A power of two.'), count: count('Calls that took at most `le_us`.') }),
          'Cumulative, in ascending order. Empty buckets are left out.',
        ),
      }),
      'In no particular order.',
    ),
  }),
  AllStatistics: object('Statistics of all stores.', {
    stores: list(schemaRef('StoreStatistics'), 'The stores that the user may use.'),
  }),
};
