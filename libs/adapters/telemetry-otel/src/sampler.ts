/**
 * The samplers of the OpenTelemetry specification, combined with a rate limit. The SDK's own samplers need a trace id
 * for every request, which would allocate on the hot path.
 */
import type { Traceparent } from '#libs/foundation/ports';
import type { TelemetryOptions } from './managed-telemetry.js';
import { SampleLimiter } from './sample-limiter.js';

/** W3C Trace Context guarantees randomness for the last seven bytes of a trace id at most. */
const RANDOM_ID_BYTES = 7;

export class Sampler {
  private readonly followsParent: boolean;
  private readonly ratio: number;
  private readonly limiter: SampleLimiter;

  constructor({
    sampler = 'parentbased_always_on',
    ratio = 1,
    samplesPerSecond,
  }: Pick<TelemetryOptions, 'sampler' | 'ratio' | 'samplesPerSecond'>) {
    this.followsParent = sampler.startsWith('parentbased_');
    this.ratio = sampler.endsWith('traceidratio') ? ratio : Number(sampler.endsWith('always_on'));
    this.limiter = new SampleLimiter(samplesPerSecond, this.ratio);
  }

  shouldSample(nowMs: number, parent?: Traceparent): boolean {
    if (parent === undefined) return this.limiter.take(nowMs);
    if (this.followsParent) return parent.sampled;
    // The trace id decides, so that all gateways agree on the requests of one trace.
    return randomnessOf(parent.context.traceId) >= 1 - this.ratio && this.ratio > 0 && this.limiter.takeToken(nowMs);
  }

  setRate(samplesPerSecond: number): void {
    this.limiter.setRate(samplesPerSecond);
  }
}

/** Returns a number from 0 to 1. */
function randomnessOf(traceId: Uint8Array): number {
  return traceId.subarray(-RANDOM_ID_BYTES).reduceRight((fraction, byte) => (fraction + byte) / 256, 0);
}
