import { unsupportedNodeMessage } from './node-version.js';

describe('unsupportedNodeMessage', () => {
  it.each(['20.19.0', '20.20.2', '22.0.0', '24.14.1'])('accepts Node %s', (version) => {
    expect(unsupportedNodeMessage(version)).toBeUndefined();
  });

  it.each(['18.20.4', '20.18.3'])('names the required version on Node %s', (version) => {
    expect(unsupportedNodeMessage(version)).toContain(`Node 20.19 or newer is required; this is ${version}`);
  });
});
