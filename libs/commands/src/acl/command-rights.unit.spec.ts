/** Properties of all command rows that ACL rules rely on. A new command that breaks one would bypass the rules. */
import { ALL_COMMANDS } from '../all-commands.js';
import { aclCategories } from '../table/acl-categories.js';
import { hasKeys } from '../table/command-keys.js';
import type { CommandRow } from '../table/command-row.js';
import { READS_ALL_KEYS } from '../table/request-uses.js';
import { requestOf } from '../testing/request-text.js';

const namesOf = (test: (row: CommandRow) => boolean): string[] =>
  ALL_COMMANDS.filter(test)
    .map(({ name }) => name)
    .toSorted();

describe('the rows of commands', () => {
  it('state what they use if they read or write without key arguments, unless they show no key', () => {
    const isUnchecked = (row: CommandRow): boolean =>
      row.flags.some((flag) => flag === 'readonly' || flag === 'write') && !hasKeys(row) && !row.uses && !row.listsKeys;
    expect(namesOf(isUnchecked)).toEqual([
      'dbsize',
      'flushall',
      'flushdb',
      'hc.awaitothers',
      'hc.awaitreplicas',
      'hc.dbsizes',
      'hc.lastcheckpoint',
      'lolwut',
      'swapdb',
    ]);
  });

  it('state what they use if they take a store or a channel', () => {
    const takesName = (row: CommandRow): boolean =>
      /^[ps]?(subscribe|publish)$/.test(row.name) ||
      row.arguments.some(({ name }) => name === 'store' || (name === 'name' && row.group === 'store'));
    expect(namesOf((row) => takesName(row) && row.uses === undefined)).toEqual([]);
  });

  it('state what they use if they name a feed', () => {
    const feed = '__changes__:default';
    const request = requestOf('command', feed, feed, 'group', 'streams', 'streams', 'streams', feed, '0');
    const streamRows = ALL_COMMANDS.filter((row) => row.group === 'stream' && hasKeys(row));
    const unchecked = streamRows.filter((row) => row.route === 'gateway' || !row.gatewayVariant?.(request)?.uses);
    expect(unchecked.map(({ name }) => name)).toEqual([]);
  });

  it('say what a request does with its keys if that varies', () => {
    expect(namesOf((row) => row.keyAccess.flat().includes('variable_flags') && !row.keyAccessOf)).toEqual([]);
  });

  it.each(
    `store|create store|alter store|drop hfilter hset_filter hc.resetstat hc.checkpoint cluster|drain cluster|forget
    cluster|failover cluster|rebalance cluster|repair cluster|events cluster|members acl|log acl|dryrun`.split(/\s+/),
  )('put %s into @admin and @dangerous', (name) => {
    const row = ALL_COMMANDS.find((each) => each.name === name);
    expect(aclCategories(row!)).toEqual(expect.arrayContaining(['admin', 'dangerous']));
  });

  it('put every command that writes or copies a whole store into @dangerous', () => {
    const wide = [
      'flushall',
      'flushdb',
      'hc.filtercopy',
      'hc.restore',
      'hc.restoreex',
      'history-forget',
      'restore-to',
      'swapdb',
      'undo',
      'unlink-match',
    ];
    expect(namesOf((row) => wide.includes(row.name) && aclCategories(row).includes('dangerous'))).toEqual(wide);
  });
});

it.each(['sort', 'sort_ro'])('%s needs the right to read every key if a pattern names other keys', (name) => {
  const { uses } = ALL_COMMANDS.find((row) => row.name === name)!;
  const usesOf = (options: string) => uses!(requestOf(name, 'k', ...options.split(' ')), 'default');
  for (const options of ['BY w*', 'GET # GET h*->f', 'BY nosort GET *'])
    expect(usesOf(options)).toEqual([READS_ALL_KEYS]);
  for (const options of ['ALPHA', 'BY nosort GET #']) expect(usesOf(options)).toEqual([]);
});
