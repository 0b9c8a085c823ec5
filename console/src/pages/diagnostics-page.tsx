/** The slow log and the hot keys, with links to their traces. */
import { Fragment, type ReactNode, useState } from 'react';
import { nullIf } from '../api/client.js';
import { sendForKey } from '../api/keys.js';
import type { HotKey, SlowLog, SlowRequest } from '../api/replies.js';
import { useIsConfined } from '../api/session.js';
import { usePolled } from '../api/use-resource.js';
import { decoded } from '../data/bytes.js';
import { formatCompact, formatMs, formatTime } from '../data/format.js';
import { BytesText } from '../parts/bytes-text.js';
import { Failure, Loaded } from '../parts/feedback.js';
import { useSubmission } from '../parts/form.js';
import { Card, Table } from '../parts/layout.js';
import { PlacementAdvice } from '../parts/placement-advice.js';
import { keysLink } from '../route.js';

const POLL_MS = 5000;
const MAX_SLOW_REQUESTS = 128;
const MAX_HOT_KEYS = 10;

export function DiagnosticsPage(): ReactNode {
  const slowLog = usePolled<SlowLog>('cluster/slowlog', { count: MAX_SLOW_REQUESTS }, POLL_MS);
  const hotKeys = usePolled<{ keys: HotKey[] }>('cluster/hotkeys', { count: MAX_HOT_KEYS }, POLL_MS);
  const hint = !useIsConfined() && slowLog.data?.trace_url === null && (
    <span className="muted">Set http.trace_url to link to traces.</span>
  );
  return (
    <>
      <PlacementAdvice />
      {hotKeys.isAllowed && (
        <Card
          title="Hot keys"
          aside={
            <span className="muted">
              Over the last one to two minutes. Under load, the figures are estimated from samples.
            </span>
          }
        >
          <Loaded resource={hotKeys}>
            {({ keys }) => (
              <Table
                columns={['Key', 'Store', 'Node', 'Requests', 'Mean rate', 'Trace']}
                empty="No key was requested in the last minute."
              >
                {keys.map((hot) => (
                  <HotKeyRow
                    key={`${hot.store} ${hot.database} ${hot.key_encoding} ${hot.key}`}
                    hot={hot}
                    slowLog={slowLog.data}
                  />
                ))}
              </Table>
            )}
          </Loaded>
        </Card>
      )}
      {slowLog.isAllowed && (
        <Card title="Slow log" aside={hint}>
          <Loaded resource={slowLog}>
            {({ entries, trace_url: url }) => (
              <Table
                columns={['Time', 'Duration', 'Command', 'Store', 'Node', 'Client', 'Trace']}
                empty="No request has exceeded slowlog-log-slower-than."
              >
                {entries.map((entry) => (
                  <SlowRow key={`${entry.gateway} ${entry.id}`} entry={entry} url={url} />
                ))}
              </Table>
            )}
          </Loaded>
        </Card>
      )}
    </>
  );
}

function SlowRow({ entry, url }: { readonly entry: SlowRequest; readonly url: string | null }): ReactNode {
  return (
    <tr>
      <td className="nowrap">{formatTime(entry.time)}</td>
      <td className="nowrap">{formatMs(entry.duration_us / 1000)}</td>
      <td className="wide">
        {entry.arguments.map((word, index) => (
          <Fragment key={index}>
            <BytesText bytes={decoded(word, entry.encoding)} />{' '}
          </Fragment>
        ))}
        {entry.error !== null && <span className="badge bad">{entry.error}</span>}
      </td>
      <td>{entry.store}</td>
      <td className="nowrap">{entry.node}</td>
      <td>{entry.client_name ?? entry.client_address}</td>
      <td>{entry.trace_id !== null && <TraceLink id={entry.trace_id} url={url} />}</td>
    </tr>
  );
}

/** Links to the key's latest slow request that has a trace, or to a read that is traced on request. */
function HotKeyRow({ hot, slowLog }: { readonly hot: HotKey; readonly slowLog: SlowLog | undefined }): ReactNode {
  const key = decoded(hot.key, hot.key_encoding);
  const [ownTraceId, setOwnTraceId] = useState<string>();
  const { isBusy, error, onSubmit } = useSubmission(async () => {
    const id = randomHex(16);
    const headers = { traceparent: `00-${id}-${randomHex(8)}-01` };
    await sendForKey('GET', 'metadata', { ...hot, key }, { headers }).catch(nullIf('NO_SUCH_KEY'));
    setOwnTraceId(id);
  });
  const isForKey = (entry: SlowRequest): boolean =>
    entry.store === hot.store && decoded(entry.arguments[1] ?? '', entry.encoding).join() === key.join();
  const traceId = ownTraceId ?? slowLog?.entries.find((entry) => entry.trace_id !== null && isForKey(entry))?.trace_id;
  const url = slowLog?.trace_url ?? null;
  return (
    <tr>
      <td className="wide">
        <a href={keysLink(hot, key)}>
          <BytesText bytes={key} />
        </a>
      </td>
      <td className="nowrap">{hot.database === 0 ? hot.store : `${hot.store} (${hot.database})`}</td>
      <td className="nowrap">{hot.node}</td>
      <td className="nowrap">≈ {formatCompact(hot.requests)}</td>
      <td className="nowrap">
        {hot.requests_per_second === 0 ? '< 1' : `≈ ${formatCompact(hot.requests_per_second)}`}/s
      </td>
      <td className="nowrap">
        <form className="inline" onSubmit={onSubmit}>
          {url !== null && <button aria-disabled={isBusy}>Trace a read</button>}{' '}
          {traceId != null && <TraceLink id={traceId} url={url} />}
          <Failure error={error} />
        </form>
      </td>
    </tr>
  );
}

function TraceLink({ id, url }: { readonly id: string; readonly url: string | null }): ReactNode {
  if (url === null) return <code className="nowrap">{id}</code>;
  return (
    <a href={url.replaceAll('{trace_id}', encodeURIComponent(id))} target="_blank" rel="noreferrer" title={id}>
      <code className="nowrap">{id.slice(0, 8)}</code>
    </a>
  );
}

function randomHex(length: number): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(length)), (byte) => byte.toString(16).padStart(2, '0')).join(
    '',
  );
}
