import { ConfigFolder } from '../../../../../test/support/config-folder.js';

const folder = new ConfigFolder();

it.each([
  ['network:\n\tresp_port: 1', 'test.yaml:2:1: a tab'],
  ['network:\n  http_port: 2\n\tresp_port: 1', 'test.yaml:3:1: a tab'],
  ['network:\n\u00a0\u00a0resp_port: 1', 'test.yaml:2:1: a non-breaking space'],
  ['network:\n  resp_port:\u00a01', 'test.yaml:2:13: a non-breaking space'],
  ['stores:\n  -\u00a0name: a', 'test.yaml:2:4: a non-breaking space'],
  ['network:\n  resp_port: 1\u00a0# port', 'non-breaking space'],
])('names the cause in %j', (text, cause) => {
  expect(folder.errors({ text })).toContain(cause);
});

it.each(['a\u00a0b', '"a\n    \u00a0b"', '|-\n    a:\u00a0b'])('keeps the non-breaking space in %j', (value) => {
  expect(folder.load({ text: `security:\n  password: ${value}` }).security.password).toContain('\u00a0b');
});
