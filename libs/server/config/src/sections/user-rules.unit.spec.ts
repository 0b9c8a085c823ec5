import { ruleList } from '#libs/control/cluster';
import { ConfigFolder } from '../../../../../test/support/config-folder.js';
import { configuredRules } from './user-rules.js';

const of = (rules: string) => configuredRules([{ name: 'app', password: 'pw', rules }]);

describe('the rules of a configured user', () => {
  it('start from no rights, and patterns are UTF-8', () => {
    const rules = of(' ~ä:*  +get\n(+set ~b) ').rules.get('app');
    expect(ruleList(rules!)).toEqual([
      '~\xc3\xa4:*',
      'resetchannels',
      '-@all',
      '+get',
      '(~b resetchannels -@all +set)',
    ]);
  });

  it('are absent if none are given, and allow nothing if they are blank', () => {
    expect(of('')).toEqual({ rules: new Map(), errors: [] });
    expect(ruleList(of(' ').rules.get('app')!)).toEqual(['resetchannels', '-@all']);
  });

  it.each([
    ['+gett', "Error in rule '+gett': Unknown command or category name in ACL"],
    ['(+get', "Unmatched parenthesis in acl selector starting at '(+get'."],
    [
      '>secret',
      'on, off, reset and passwords are not rules here: name only commands, keys, channels, stores and databases',
    ],
  ])('refuse %s', (rules, error) => {
    expect(of(rules).errors).toEqual([`security.users[0].rules: ${error}`]);
  });
});

describe('empty rules in a configuration', () => {
  const folder = new ConfigFolder();

  it.each(['""', '', '~'])('are refused as `rules: %s`, because omitted rules give all rights', (rules) => {
    const text = `security:\n  users:\n    - name: app\n      password: pw\n      rules: ${rules}\n`;
    expect(folder.errors({ text })).toContain('security.users[0].rules: is empty; omit it for all rights');
  });
});
