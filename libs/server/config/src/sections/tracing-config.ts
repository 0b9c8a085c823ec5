/**
 * Settings for exporting traces. Each also reads its standard OpenTelemetry variable, which ranks below the `HC_`
 * variable and above the file.
 */
import type { Layer } from '../sources/layer.js';
import {
  BooleanSetting,
  ChoiceSetting,
  IntegerSetting,
  NumberSetting,
  TextListSetting,
  TextSetting,
} from '../schema/setting-types.js';
import { settingDecorator, type SettingNotes } from '../schema/setting.js';

const PROTOCOLS = ['http/json', 'http/protobuf'] as const;
const SAMPLERS = [
  'always_on',
  'always_off',
  'traceidratio',
  'parentbased_always_on',
  'parentbased_always_off',
  'parentbased_traceidratio',
] as const;

/** The default rate limit once a sampler is named. The ordinary default would override nearly any sampler. */
const NAMED_SAMPLER_SAMPLES_PER_SECOND = 500;

/** An HTTP address, or the empty text. */
function UrlSetting(notes: SettingNotes & { readonly example: string }): PropertyDecorator {
  const parse = (raw: unknown): string | undefined =>
    typeof raw === 'string' && (raw === '' || (/^https?:\/\/\S+$/.test(raw) && URL.canParse(raw))) ? raw : undefined;
  const allowed = `an http or https address such as ${notes.example}`;
  return settingDecorator({ allowed, isText: true, parse }, notes);
}

export class TracingConfig {
  @BooleanSetting({ doc: 'Turns tracing off, regardless of the other settings.', env: ['OTEL_SDK_DISABLED'] })
  disabled = false;

  @TextListSetting({
    doc: 'Where traces are sent.',
    defaultText: '`otlp` if `tracing.endpoint` is set, otherwise `none`',
    env: ['OTEL_TRACES_EXPORTER'],
    pattern: /^(?:otlp|zipkin|none)$/i,
    allowed: 'a list of otlp, zipkin and none',
  })
  exporters: readonly string[] = [];

  @UrlSetting({
    doc: 'Address of the OTLP collector, such as `http://jaeger:4318`.',
    defaultText: 'none; `http://localhost:4318` if `tracing.exporters` has `otlp`',
    env: ['HC_TRACING_ENDPOINT', 'OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', 'OTEL_EXPORTER_OTLP_ENDPOINT'],
    example: 'http://jaeger:4318',
  })
  endpoint = '';

  @ChoiceSetting({
    doc: 'OTLP encoding. gRPC is not supported.',
    env: ['OTEL_EXPORTER_OTLP_TRACES_PROTOCOL', 'OTEL_EXPORTER_OTLP_PROTOCOL'],
    choices: PROTOCOLS,
  })
  protocol: (typeof PROTOCOLS)[number] = 'http/json';

  @UrlSetting({
    doc: 'URL to which the `zipkin` exporter sends spans.',
    env: ['OTEL_EXPORTER_ZIPKIN_ENDPOINT'],
    example: 'http://zipkin:9411/api/v2/spans',
  })
  zipkinEndpoint = 'http://localhost:9411/api/v2/spans';

  @ChoiceSetting({
    doc: 'Which requests are traced. The `parentbased` samplers follow the decision of a caller that sends a trace context.',
    defaultText: '`parentbased_always_on`',
    env: ['OTEL_TRACES_SAMPLER'],
    choices: SAMPLERS,
  })
  sampler: (typeof SAMPLERS)[number] = 'parentbased_always_on';

  @NumberSetting({
    doc: 'Fraction of requests that the `traceidratio` samplers select.',
    env: ['OTEL_TRACES_SAMPLER_ARG'],
    min: 0,
    max: 1,
  })
  sampleRatio = 1;

  @IntegerSetting({
    doc: 'Maximum operations traced per second.',
    defaultText: `\`10\`; \`${NAMED_SAMPLER_SAMPLES_PER_SECOND}\` if \`tracing.sampler\` is set`,
    min: 0,
    max: 100_000,
    runtime: true,
  })
  samplesPerSecond = 10;

  @TextSetting({
    doc: 'Service name in traces. It overrides `service.name` in the resource attributes.',
    defaultText: '`hypercache-<role>`',
    env: ['OTEL_SERVICE_NAME'],
  })
  serviceName = '';

  @TextListSetting({
    doc: 'Attributes that describe this process in traces.',
    defaultText: 'none',
    env: ['OTEL_RESOURCE_ATTRIBUTES'],
    pattern: /^[^=]+=(?:[^%]|%[0-9a-f]{2})*$/i,
    allowed: 'a list of key=value pairs with percent-encoded values',
  })
  resourceAttributes: readonly string[] = [];

  @BooleanSetting({
    doc: "Adds a request's first key to its span. Keys often hold personal data.",
    runtime: true,
  })
  includeKeys = false;

  @IntegerSetting({
    doc: 'Maximum traces per second and gateway of requests that enter the slow log without having been sampled.',
    min: 0,
    max: 200,
    runtime: true,
  })
  slowPerSecond = 10;
}

/** The tracing defaults that depend on which settings are given. */
export function tracingDefaults(given: Layer): Layer {
  const limit = { value: NAMED_SAMPLER_SAMPLES_PER_SECOND, origin: 'default with tracing.sampler' };
  return new Map(given.has('tracing.sampler') ? [['tracing.samples_per_second', limit]] : []);
}
