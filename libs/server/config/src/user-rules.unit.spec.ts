import { ruleList } from '#libs/control/cluster';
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
    ['>secret', 'on, off, reset and passwords are not rules here: name only commands, keys, channels and stores'],
  ])('refuse %s', (rules, error) => {
    expect(of(rules).errors).toEqual([`security.users[0].rules: ${error}`]);
  });
});
