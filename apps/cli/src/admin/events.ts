/** `hypercache events`: the events that the coordinators retain and, with --follow, the new ones. */
import { fieldsOf, listOf, type Reply } from '#libs/tools/client';
import { OUTAGE_LIMIT_MS, poll, type AdminContext } from './admin-context.js';
import { EXIT_CODES } from './failures.js';

export interface EventsOptions {
  /** The index of the first event. Undefined for the newest events. */
  readonly since: number | undefined;
  readonly count: number;
  readonly types: string | undefined;
  readonly follows: boolean;
}

interface ClusterEvent {
  readonly index: number;
  readonly time: string;
  readonly name: string;
  readonly fields: Readonly<Record<string, Reply>>;
}

interface Page {
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly events: readonly ClusterEvent[];
}

const FOLLOW_INTERVAL_MS = 500;
/** The most that CLUSTER EVENTS returns at once. */
const PAGE_EVENTS = 1_000;

export async function showEvents(context: AdminContext, options: EventsOptions): Promise<number> {
  const { gateway, output } = context;
  const typeWords = options.types === undefined ? [] : ['TYPE', options.types];
  let next = options.since ?? 0;
  /** Prints one page, and returns whether it had events. */
  const printPage = async (count: number): Promise<boolean> => {
    const page = pageOf(
      await gateway.run('CLUSTER', 'EVENTS', 'SINCE', String(next), 'COUNT', String(count), ...typeWords),
    );
    if (next > 0 && page.firstIndex > next)
      output.note(`Events ${next} to ${page.firstIndex - 1} are no longer retained.`);
    for (const event of page.events) output.result(event, [eventLine(event)]);
    // A page may be cut short by its size, so only an empty one shows that the end was reached. A coordinator that is
    // behind reports an earlier end.
    next = Math.max(next, (page.events.at(-1)?.index ?? page.lastIndex) + 1);
    return page.events.length > 0;
  };
  await printPage(options.count);
  if (!options.follows) return EXIT_CODES.ok;
  await poll(context, { intervalMs: FOLLOW_INTERVAL_MS, outageLimitMs: OUTAGE_LIMIT_MS }, async () => {
    while (await printPage(PAGE_EVENTS));
    return false;
  });
  return EXIT_CODES.ok;
}

function pageOf(reply: Reply): Page {
  const page = fieldsOf(reply);
  const events = listOf(page['events'])
    .map(fieldsOf)
    .map((event) => ({
      index: Number(event['index']),
      time: new Date(Number(event['time_ms'])).toISOString(),
      name: String(event['name']),
      fields: fieldsOf(event['fields']),
    }));
  return { firstIndex: Number(page['first_index']), lastIndex: Number(page['last_index']), events };
}

function eventLine({ index, time, name, fields }: ClusterEvent): string {
  const pairs = Object.entries(fields).map(
    ([field, value]) => `${field}=${/^[^\s"=\p{Cc}]+$/u.test(String(value)) ? value : JSON.stringify(value)}`,
  );
  return [time, index, name, ...pairs].join(' ');
}
