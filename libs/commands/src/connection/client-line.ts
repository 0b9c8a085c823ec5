import type { ClientSession } from '../context/client-session.js';

/**
 * Formats a client as a line of CLIENT LIST. Tools parse it, so the fields are in the order of Redis 7.4. Fields
 * without an equivalent, such as file descriptors, have the values of an idle connection.
 */
export function clientLine(session: ClientSession, nowMs: number): string {
  const command = session.lastCommandName === '' ? 'NULL' : session.lastCommandName;
  const { subscriptions, buffers } = session;
  return [
    `id=${session.id}`,
    `addr=${session.remoteAddress}`,
    `laddr=${session.localAddress}`,
    'fd=-1',
    `name=${session.name}`,
    `age=${seconds(nowMs - session.connectedAtMs)}`,
    `idle=${seconds(nowMs - session.lastCommandAtMs)}`,
    `flags=${flagLetters(session)}`,
    `db=${session.database}`,
    `sub=${subscriptions?.channels.size ?? 0}`,
    `psub=${subscriptions?.patterns.size ?? 0}`,
    `ssub=${subscriptions?.shardChannels.size ?? 0}`,
    `multi=${session.transaction?.count ?? -1}`,
    `watch=${session.watches?.size ?? 0}`,
    `qbuf=${session.queuedRequestBytes}`,
    `qbuf-free=${buffers.inputFreeBytes}`,
    `argv-mem=${buffers.deferredBytes}`,
    `multi-mem=${session.transaction?.heldBytes ?? 0}`,
    `rbs=${buffers.outputCapacityBytes}`,
    `rbp=${buffers.outputPeakBytes}`,
    `obl=${buffers.outputBytes}`,
    `oll=${buffers.waitingReplies}`,
    `omem=${session.queuedReplyBytes}`,
    `tot-mem=${buffers.totalBytes}`,
    `events=${session.isReadPaused ? '' : 'r'}${buffers.socketBytes > 0 ? 'w' : ''}`,
    `cmd=${command}`,
    `user=${session.user}`,
    `redir=${session.tracking?.options.redirectId ?? -1}`,
    `resp=${session.protocol}`,
    `lib-name=${session.libraryName}`,
    `lib-ver=${session.libraryVersion}`,
  ].join(' ');
}

export function flagLetters(session: ClientSession): string {
  const { subscriptions, noEvict, noTouch, isMonitor, wait } = session;
  return (
    (isMonitor ? 'O' : '') +
      (subscriptions === undefined ? '' : 'P') +
      (session.transaction === undefined ? '' : 'x') +
      (wait?.isWaiting === true ? 'b' : '') +
      trackingLetters(session) +
      (session.isReadOnly ? 'r' : '') +
      (noEvict ? 'e' : '') +
      (noTouch ? 'T' : '') || 'N'
  );
}

function trackingLetters({ tracking }: ClientSession): string {
  if (tracking === undefined) return '';
  return `t${tracking.isRedirectBroken ? 'R' : ''}${tracking.options.mode === 'bcast' ? 'B' : ''}`;
}

function seconds(durationMs: number): number {
  return Math.max(0, Math.floor(durationMs / 1000));
}
