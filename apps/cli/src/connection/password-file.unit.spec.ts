import { ConfigFolder } from '../../../../test/support/config-folder.js';
import { passwordFromFile } from './password-file.js';

const folder = new ConfigFolder();

describe('the password of a command', () => {
  it('comes from HC_PASSWORD_FILE', () => {
    expect(passwordFromFile({ HC_PASSWORD_FILE: folder.write('password', 'secret\n') })).toBe('secret');
    expect(() => passwordFromFile({ HC_PASSWORD_FILE: folder.write('password', '') })).toThrow('is empty');
  });
});
