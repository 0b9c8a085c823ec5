import { MAX_OPEN_EXPORTS, WatchedExporter } from './watched-exporter.js';

describe('WatchedExporter', () => {
  it('bounds the requests that a stalled collector leaves open, and sends again once it replies', async () => {
    const open: ((result: { code: number }) => void)[] = [];
    const exporter = new WatchedExporter(
      { export: (_spans, done) => void open.push(done), shutdown: async () => undefined },
      { url: 'http://collector', timeoutMs: 1, logger: undefined },
    );
    const send = () => new Promise((resolve) => exporter.export([], resolve));
    await Promise.all(Array.from({ length: 3 * MAX_OPEN_EXPORTS }, send));
    expect(open).toHaveLength(MAX_OPEN_EXPORTS);
    open[0]({ code: 0 });
    await send();
    expect(open).toHaveLength(MAX_OPEN_EXPORTS + 1);
  });
});
