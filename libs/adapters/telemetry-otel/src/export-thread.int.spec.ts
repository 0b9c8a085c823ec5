import { ExportThread, MAX_UNREAD_BATCHES } from './export-thread.js';
import { createBatch } from './span-batch.js';

function threadOf(source) {
  const lines = [];
  const logger = { log: (_level, _component, message) => lines.push(message) };
  const program = new URL(`data:text/javascript,${encodeURIComponent(source)}`);
  return {
    lines,
    thread: new ExportThread(program, [], { serviceName: 'x', nodeId: 'n', samplesPerSecond: 1, logger }),
  };
}

describe('ExportThread', () => {
  it('drops batches while the thread has too many unread ones', async () => {
    const { thread, lines } = threadOf(`
      import { parentPort } from 'node:worker_threads';
      let count = 0;
      parentPort.on('message', ({ id }) => {
        if (id === undefined) return count++;
        parentPort.postMessage(['INFO', 'LIFECYCLE', count + ' batches']);
        parentPort.postMessage(id);
      });`);
    for (let i = 0; i < 2 * MAX_UNREAD_BATCHES; i++) thread.add(createBatch(0));
    await thread.shutdown();
    expect(lines).toEqual([`${MAX_UNREAD_BATCHES} batches`]);
  });

  it('logs a failure of the thread once, and does not wait for it', async () => {
    const { thread, lines } = threadOf('throw new Error("defect")');
    thread.add(createBatch(0));
    await thread.flush();
    thread.add(createBatch(0));
    await thread.shutdown();
    expect(lines).toEqual(['the trace exporter has stopped: spans are dropped']);
  });
});
