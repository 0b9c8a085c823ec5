import { BooleanSetting, BytesSetting, IntegerSetting, MillisecondsSetting, TextSetting } from './setting-types.js';

/** What becomes of the changes of those stores that have a feed. */
export class ChangesConfig {
  @TextSetting({
    doc: 'Which changes of keys are messages on the channels `__keyspace@…` and `__keyevent@…`, in the letters of Redis’s `notify-keyspace-events`; empty for none.',
    runtime: true,
    pattern: /^[Ag$lshzxetdnKEm]*$/,
    allowed: 'letters of Ag$lshzxetdnKEm, such as KEA',
  })
  notifyKeyspaceEvents = '';

  @BooleanSetting({
    doc: 'Whether storage nodes publish each change on NATS, to `hc.<cluster>.v1.changes.<store>.<partition>`.',
  })
  publish = true;

  @BooleanSetting({ doc: 'Whether those subjects are a stream in JetStream, which has each change once and in order.' })
  jetstream = false;

  @BytesSetting({
    doc: 'The largest size of that stream, which is set when it is made; 0 for no limit.',
    min: 0,
    max: 1_024 ** 5,
  })
  streamMaxBytes = 1_024 ** 3;

  @MillisecondsSetting({ doc: 'How long it keeps changes; 0 for ever.', min: 0, max: 10 * 365 * 86_400_000 })
  streamMaxAgeMs = 0;

  @IntegerSetting({ doc: 'NATS servers that have it.', min: 1, max: 5 })
  streamReplicas = 1;
}
