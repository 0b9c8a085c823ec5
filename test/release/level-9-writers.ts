// The clients of the upgrade load that use the features of level 9.
import { fieldsOf, type Printable } from '../support/raw-connection.js';
import { until } from '../support/until.js';
import { words } from './checks.js';
import { inStore, REPLICATED } from './level-5-writers.js';
import { compressibleValue, DATABASES, LIMIT_BYTES, teamRules } from './level-9-contents.js';
import type { Send, Writer } from './writer.js';

const COMPRESSED = 'compressed';
const TEAM = 'team';
const FOLLOWED = 'followed';
/** The first values of the compressed store exceed its limit. */
const INITIAL_VALUES = 300;
const PASSWORD = 'team-password';

/** Writes keys of several partitions while it reads them. A read must see all of a write or none of it. */
function atomicWriter(): Writer {
  const keys = ['a', 'b', 'c', 'd'].map((name) => `atomic:${name}`);
  let count = 0;
  return {
    async write(send) {
      count++;
      const [, values] = await Promise.all([
        send(['MSET', ...keys.flatMap((key) => [key, String(count)])]),
        send(['MGET', ...keys]),
      ]);
      expect(values).toEqual(keys.map(() => (values as Printable[])[0]));
    },
    verify: async (send) => expect(await send(['MGET', ...keys])).toEqual(keys.map(() => String(count))),
  };
}

/** Each build must fit the values that the other has accepted. */
function compressionWriter(): Writer {
  const keys: string[] = [];
  return {
    async write(send) {
      do {
        const key = `value:${keys.length}`;
        await send(['SET', key, compressibleValue(key)]);
        keys.push(key);
      } while (keys.length < INITIAL_VALUES);
    },
    async verify(send) {
      expect(await send(['MGET', ...keys])).toEqual(keys.map(compressibleValue));
      expect(fieldsOf(await send(['HSTATS', COMPRESSED]))['compressed_items']).toBeGreaterThan(0);
    },
  };
}

/** Edits a document. The feed must show each edit as a command, whichever build logged it. */
function feedWriter(): Writer {
  const unread = new Set<string>();
  let count = 0;
  let lastId = '0';
  async function readFeed(send: Send): Promise<boolean> {
    const reply = await send(words(`XREAD BLOCK 1000 STREAMS __changes__:${FOLLOWED} ${lastId}`));
    for (const [id, fields] of (reply as [string, [string, Printable][]][] | null)?.[0][1] ?? []) {
      const { type, commands } = fieldsOf(fields);
      expect([type, commands]).toEqual(['ReJSON-RL', expect.any(String)]);
      for (const command of JSON.parse(String(commands))) unread.delete(command.join(' '));
      lastId = id;
    }
    return unread.size === 0;
  }
  return {
    async write(send) {
      if (count === 0) await send(words('JSON.SET document $ {}'));
      const edit = `JSON.SET document $.count ${++count}`;
      await send(words(edit));
      unread.add(edit);
    },
    verify: (send) => until('the feed shows every edit', () => readFeed(send)),
  };
}

/** Adds keys after the command `enter`, and expects them in the database that `selection` names. */
function keyWriter(enter: string[], selection: string): Writer {
  const keys: string[] = [];
  return {
    async write(send) {
      const key = `key:${keys.length}`;
      await send(enter, ['SET', key, selection]);
      keys.push(key);
    },
    verify: async (send) =>
      expect(await send(words(`SELECT ${selection}`), ['MGET', ...keys])).toEqual(keys.map(() => selection)),
  };
}

function highDatabaseWriter(): Writer {
  const selection = `${TEAM} ${DATABASES - 1}`;
  const select = words(`SELECT ${selection}`);
  return {
    ...keyWriter(select, selection),
    setup: { create: words(`CONFIG SET databases ${DATABASES}`), probe: [select] },
  };
}

/** The login alone must put the user into its store. */
function teamWriter(): Writer {
  const login = ['AUTH', TEAM, PASSWORD];
  const create = [...words(`ACL SETUSER ${TEAM} on >${PASSWORD}`), ...teamRules(TEAM)];
  return { ...keyWriter(login, TEAM), setup: { create, probe: [login] } };
}

/** Flushes a database once, before the first node is upgraded. Every later leader must have the event. */
function auditWriter(): Writer {
  let flushed: Promise<unknown> | undefined;
  return {
    write: async (send) => void (await (flushed ??= send(['FLUSHDB']))),
    async verify(send) {
      const events = fieldsOf(await send(words('CLUSTER EVENTS TYPE audit COUNT 1000')))['events'] as Printable[];
      expect(events.map((event) => fieldsOf(fieldsOf(event)['fields']))).toContainEqual(
        expect.objectContaining({ command: 'FLUSHDB', store: TEAM }),
      );
    },
  };
}

export function level9Writers(): Writer[] {
  return [
    atomicWriter(),
    inStore(COMPRESSED, `${REPLICATED} POLICY noeviction MAXMEMORY ${LIMIT_BYTES}`, compressionWriter()),
    inStore(FOLLOWED, `${REPLICATED} CHANGES values`, feedWriter()),
    // The next two writers use the store that this one creates and flushes.
    inStore(TEAM, REPLICATED, auditWriter()),
    highDatabaseWriter(),
    teamWriter(),
  ];
}
