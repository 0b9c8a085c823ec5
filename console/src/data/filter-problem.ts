/** Finds what would make a filter of changes select nothing, whatever has happened. */
import type { ChangeFilter } from '../api/changes.js';
import { formatTime } from './format.js';
import { parseTime } from './shared.js';
import { timeArgument } from './times.js';

/** The gateway's clock may be ahead of the browser's by this much. */
const CLOCK_SKEW_MS = 60_000;
const OCTET = String.raw`(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`;
/** IPv4, IPv6, or a Unix socket or an internal client, whose port is 0. */
const ADDRESS = new RegExp(
  String.raw`^(?:(?:${OCTET}\.){3}${OCTET}(?::\d{1,5})?|\[?[\da-f]*:[\da-f]*:[\w:.%\]]*|\/.+|.+:0|internal)$`,
  'i',
);

export function filterProblem({ from = '0', until, addr }: ChangeFilter, nowMs: number): string | undefined {
  const fromMs = parseTime(timeArgument(from), nowMs);
  const untilMs = until === undefined ? nowMs + CLOCK_SKEW_MS : parseTime(timeArgument(until, true), nowMs);
  if (fromMs === undefined || untilMs === undefined) {
    return `${fromMs === undefined ? 'From' : 'Until'} is not a valid time. Use one such as -10m or 2026-01-31 14:30.`;
  }
  if (fromMs > untilMs) {
    return `From (${formatTime(fromMs)}) is ${until === undefined ? 'in the future' : `later than Until (${formatTime(untilMs)})`}.`;
  }
  return addr === undefined || ADDRESS.test(addr)
    ? undefined
    : 'Address is not valid. Use an IP address, with or without its port.';
}
