import { BooleanSetting, TextListSetting } from '../schema/setting-types.js';
import { settingDecorator } from '../schema/setting.js';

const TRACE_URL = /^(?:https?:\/\/\S*\{trace_id\}\S*)?$/;

/** Which web pages and host names may use the HTTP ports, and the settings of the web console. */
export class HttpConfig {
  @TextListSetting({
    doc: 'Origins of web pages that may call REST. They get CORS headers; other origins are refused.',
    defaultText: 'none',
    pattern: /^[a-z][a-z\d+.-]*:\/\/(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?\/?$/i,
    allowed: 'a list of origins without a path or wildcard, such as https://app.example:8443',
  })
  allowedOrigins: readonly string[] = [];

  @TextListSetting({
    doc: 'Additional names that the `Host` header may have where no login is required, or `*` for any.',
    defaultText:
      'none: only addresses, the names of this node, names without a dot, and names that end in `.localhost`, `.local`, `.internal` or `.svc`',
    pattern: /^(?:\*|[\w.-]{1,255})$/,
    allowed: 'a list of host names without a port, or *',
  })
  allowedHosts: readonly string[] = [];

  @BooleanSetting({ doc: 'Serves the web console at `/console`.' })
  console = true;

  @settingDecorator(
    {
      allowed: 'an http or https address that contains {trace_id}',
      isText: true,
      parse: (raw) => (typeof raw === 'string' && TRACE_URL.test(raw) ? raw : undefined),
    },
    {
      doc: 'Where the web console links to for a trace, such as `http://localhost:16686/trace/{trace_id}` for Jaeger.',
      defaultText: 'none: the console shows trace ids without links',
    },
  )
  traceUrl = '';
}
