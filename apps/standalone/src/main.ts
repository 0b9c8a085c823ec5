import { runService } from '#libs/server/service';
import { EMBEDDED_SETTINGS_VARIABLE } from '#libs/server/service-process';
import { STANDALONE } from './definition.js';
import { attachToParent } from './embedded.js';
import { greeting } from './greeting.js';

const embeddedSettings = process.env[EMBEDDED_SETTINGS_VARIABLE];

await runService({
  ...STANDALONE,
  levelProcess: new URL('../../level-process/src/main.js', import.meta.url),
  traceExporter: new URL('../../trace-exporter/src/main.js', import.meta.url),
  ...(embeddedSettings === undefined ? { greeting } : attachToParent(embeddedSettings)),
});
