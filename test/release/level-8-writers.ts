// The clients of the upgrade load that use the features of level 8.
import { words } from './checks.js';
import type { Writer } from './writer.js';

/** A longer string is changed by records of ranges. */
const WHOLE_BYTES = 4_096;
const DIRECTIVE = 'acllog-max-len';

/** Extends a long string. Unlike APPEND, SETRANGE can be repeated. */
function rangeWriter(): Writer {
  let text = '';
  return {
    async write(send) {
      const range = text === '' ? 'x'.repeat(WHOLE_BYTES + 1) : ` ${text.length}`;
      await send(['SETRANGE', 'ranges', String(text.length), range]);
      text += range;
    },
    verify: async (send) => expect(await send(['GET', 'ranges'])).toBe(text),
  };
}

/** The node of the source computes the result, and sends it to the partition of the destination. */
function resultWriter(): Writer {
  let count = 0;
  return {
    async write(send) {
      await send(words(`ZADD ranking ${count} member-${count}`));
      await send(words('ZRANGESTORE leader ranking -1 -1'));
      count++;
    },
    verify: async (send) => expect(await send(words('ZRANGE leader 0 -1'))).toEqual([`member-${count - 1}`]),
  };
}

/** Its keys are sparse, so one operation of a SCAN covers several partitions. */
function scanWriter(): Writer {
  const keys: string[] = [];
  return {
    async write(send) {
      const key = `scanned:${keys.length}`;
      await send(['SET', key, key]);
      keys.push(key);
    },
    async verify(send) {
      const found = new Set<string>();
      let cursor = '0';
      do {
        const [next, page] = (await send(words(`SCAN ${cursor} MATCH scanned:* COUNT 1000`))) as [string, string[]];
        for (const key of page) found.add(key);
        cursor = next;
      } while (cursor !== '0');
      expect(found).toEqual(new Set(keys));
    },
  };
}

/** Changes an ignored directive before each step. The coordinators of either build must keep it. */
function directiveWriter(): Writer {
  let value = 1;
  let isSet = false;
  return {
    async write(send) {
      if (!isSet) await send(['CONFIG', 'SET', DIRECTIVE, String(value)]);
      isSet = true;
    },
    async verify(send) {
      expect(await send(['CONFIG', 'GET', DIRECTIVE])).toEqual([DIRECTIVE, String(value++)]);
      isSet = false;
    },
  };
}

export function level8Writers(): Writer[] {
  return [rangeWriter(), resultWriter(), scanWriter(), directiveWriter()];
}
