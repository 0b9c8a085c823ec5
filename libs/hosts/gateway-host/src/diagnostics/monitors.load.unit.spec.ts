import { twoGateways } from '../diagnostics.support.spec.js';

const withoutTimes = (text: string) =>
  text
    .replaceAll(/^\+\d+\.\d{6} /gm, '')
    .split('\r\n')
    .slice(0, -1);
const FROM = '127.0.0.1:40000';

describe('MONITOR', () => {
  it('shortens long commands, and counts those above its rate', () => {
    const { cluster, client, two } = twoGateways();
    const watcher = client('g1');
    watcher.call('monitor');
    two.call(...Array.from({ length: 1100 }, () => ['echo', '\0'.repeat(1030)]));
    cluster.advance(1100);
    const lines = withoutTimes(watcher.socket.take());
    expect(lines[0]).toBe(`[0 ${FROM}] "echo" "${'\\x00'.repeat(1024)}... (6 more bytes)"`);
    expect(lines.length).toBeLessThan(1100);
    expect(lines.at(-1)).toBe(`[0 g2:0] "(dropped)" "${1100 - (lines.length - 1)}"`);
  });
});
