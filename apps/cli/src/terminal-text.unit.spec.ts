import { terminalJson, terminalText } from './terminal-text.js';

describe('text for a terminal', () => {
  it('escapes control characters and keeps other text', () => {
    expect(terminalText('a\u001b[2J\n\u009b\u202eé日')).toBe('a\\u001b[2J\\u000a\\u009b\\u202eé日');
  });

  it('prints JSON that parses to the same data', () => {
    const data = { 'key\u007f': 'a\u001b[2J\n\\\u009b\u2028' };
    expect(terminalJson(data)).toMatch(/^[ -~]+$/);
    expect(JSON.parse(terminalJson(data))).toEqual(data);
  });
});
